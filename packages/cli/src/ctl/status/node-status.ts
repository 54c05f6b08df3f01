/** `status` prints the members and problems of a cluster, with advice. `diagnose` finds the problems. */
import { formatBytes, idToHex } from "@quorate/base";
import type { Restored } from "@quorate/diagnosis";
import {
  describeDeadClientUrls,
  diagnose,
  isAboutResource,
  labelOf,
  lagOf,
  largestUsersIn,
  leaderOf,
  type Observations,
  type ObservedMember,
  type Problem,
  recoveryOf,
  stallOf,
  withLargestUsers,
} from "@quorate/diagnosis";
import { printable, shellWord } from "@quorate/flags";
import { formatAge } from "../../restore-from/age.ts";
import { type Command, command } from "../command.ts";
import { EXIT } from "../failure.ts";
import type { Globals } from "../global-flags.ts";
import type { Cell, Output } from "../output.ts";
import { fetchLoads } from "../top/gather.ts";
import { flagName, toggle } from "../values.ts";
import { observe } from "./node-observe.ts";
import { hasSlowRequests, printWarnings, warningsJson } from "./node-warnings.ts";

const HEADING = ["NAME", "ID", "ENDPOINT", "ROLE", "VERSION", "LAG", "SIZE", "CERT EXPIRES"];
/** These connection flags are copied into the commands that `status` suggests. None of them holds a secret. */
const REPEATED = [
  ...(["endpoints", "user", "cacert", "cert", "key", "insecureTransport", "insecureSkipTlsVerify"] as const),
  ...(["discoverySrv", "discoverySrvName", "insecureDiscovery"] as const),
];

export const status: Command = command({
  name: "status",
  summary: "check the cluster",
  about:
    "Shows each member's role, lag, size against its quota and certificate expiry, and says what to do about each " +
    "problem. Works without a quorum, and then names the best survivor. Exits with 1 after an error, and with 0 if " +
    "there are only warnings. A member gets 5 seconds, or --command-timeout, to respond. Below the problems, " +
    "it lists the warnings that recur in each member's log. Those never change the exit code.",
  flags: { allWarnings: toggle("list all warnings that the members have kept, also old and single ones") },
  async run({ connectOptions, out, givenFlags }, _, { allWarnings = false }) {
    const options = await connectOptions();
    const cluster = await observe(options);
    const found = diagnose(cluster);
    const needsLoads = found.some(isAboutResource) || hasSlowRequests(cluster.warnings);
    const loads = needsLoads && cluster.authError === undefined ? await fetchLoads(options) : [];
    // Only Quorate reports its load, so `quorate top` is no advice for a cluster of etcd.
    const isEtcd = cluster.members.every(({ state }) => state === undefined || state.release?.startsWith("etcd"));
    const problems = isEtcd ? found : withLargestUsers(found, largestUsersIn(loads));
    const recovery = problems.some(({ code }) => code === "NoLeader") ? recoveryOf(cluster) : undefined;
    const recentWarnings = warningsJson(cluster.warnings, cluster.nowMs, allWarnings);
    if (out.isJson) out.json({ ...jsonOf(cluster, problems), recovery, restored: cluster.restored, recentWarnings });
    else {
      printMembers(out, cluster);
      if (cluster.restored !== undefined) out.line(describeRestore(cluster.restored));
      const note = describeDeadClientUrls(cluster);
      if (note !== undefined) out.line(printable(`Note: ${note}`));
      const flags = connectionFlags({ ...givenFlags, user: givenFlags.user && options.user });
      for (const problem of problems) printProblem(out, problem, flags);
      if (problems.length === 0) out.line("No problems found.");
      printWarnings(out, cluster.warnings, loads, allWarnings);
    }
    return problems.some(({ severity }) => severity === "error") ? EXIT.no : 0;
  },
});

function revisionOf({ members }: Observations): number | undefined {
  return Math.max(0, ...members.map(({ state }) => state?.revision ?? 0)) || undefined;
}

/** Returns "on" or "off", according to the most current member that reports it. etcd does not. */
function authOf({ members }: Observations): string | undefined {
  const states = members.flatMap(({ state }) => (state?.health?.auth ? [state] : []));
  return states.sort((a, b) => b.appliedIndex - a.appliedIndex)[0]?.health?.auth;
}

function jsonOf(cluster: Observations, problems: readonly Problem[]): object {
  const members = cluster.members.map((member) => {
    const { state, replicaLag: _, ...rest } = member;
    // Leave these raw observations out of the JSON. `problems` has the conclusions drawn from them.
    const evidence = {
      health: undefined,
      connected: undefined,
      tested: undefined,
      leaderId: undefined,
      counts: undefined,
    };
    return { ...rest, ...state, ...evidence, term: undefined, lag: lagOf(member, cluster) };
  });
  const { historyId, alarms } = cluster;
  const named = leaderOf(cluster);
  // The others may still name a leader that has just died.
  const leader = named?.state === undefined ? undefined : named.id;
  return { leader, revision: revisionOf(cluster), historyId, members, alarms, auth: authOf(cluster), problems };
}

function printMembers(out: Output, cluster: Observations): void {
  const { members, alarms } = cluster;
  const columns = HEADING.length - Number(members.every(({ certificates }) => certificates.length === 0));
  out.table(
    HEADING.slice(0, columns),
    members.map((member) => rowOf(member, cluster).slice(0, columns)),
  );
  const alarmText = alarms === undefined ? "unknown" : [...new Set(alarms.map(({ type }) => type))].join(", ");
  out.line("");
  const releases = describeReleases(cluster);
  if (releases !== undefined) out.line(printable(releases));
  out.line(
    `Revision: ${revisionOf(cluster) ?? "unknown"}. Alarms: ${alarmText || "none"}. Auth: ${authOf(cluster) ?? "unknown"}.`,
  );
  // The history ID is printed only on a terminal. Scripts can read it with --json.
  if (out.isTerminal && cluster.historyId !== undefined) out.line(`History: ${idToHex(cluster.historyId)}.`);
}

/** Names the members only if they differ, or if the release of some is unknown. */
function describeReleases({ members }: Observations): string | undefined {
  const releases = [...new Set(members.map(({ state }) => state?.release))];
  if (releases.length <= 1) return releases[0] && `Release: ${releases[0]}.`;
  const parts = releases.map((release) => {
    const running = members.filter(({ state }) => state?.release === release);
    return `${release ?? "unknown"} (${running.map(labelOf).join(", ")})`;
  });
  return `Releases: ${parts.join("; ")}.`;
}

function describeRestore({ atMs, savedMs }: Restored): string {
  const [at, saved] = [atMs, savedMs].map((ms) => new Date(ms).toISOString());
  return `Restored at ${at} to the state of ${saved}, which was ${formatAge(savedMs, atMs)} old.`;
}

function rowOf(member: ObservedMember, cluster: Observations): Cell[] {
  const { name, id, endpoint, certificates } = member;
  const state = member.state?.repair?.isInProgress === true ? undefined : member.state;
  const quota = state?.quota === undefined ? "" : ` of ${formatBytes(state.quota)}`;
  const expiryMs = Math.min(...certificates.map(({ validToMs }) => validToMs));
  const cells = [
    ...[
      name || undefined,
      id && idToHex(id),
      endpoint,
      roleOf(member, cluster),
      state?.version,
      lagOf(member, cluster),
    ],
    state && `${formatBytes(state.dbSize)}${quota}`,
    Number.isFinite(expiryMs) ? new Date(expiryMs).toISOString().slice(0, 10) : undefined,
  ];
  return cells.map((cell) => printable(`${cell ?? "-"}`));
}

function roleOf(member: ObservedMember, cluster: Observations): string {
  const condition = conditionOf(member, cluster);
  if (member.isReplica === true) return condition === undefined ? "replica" : `replica, ${condition}`;
  return condition ?? (member.isLearner ? "learner" : "follower");
}

/** Describes a member's condition for the ROLE column. Returns undefined if the member follows the leader normally. */
function conditionOf(member: ObservedMember, cluster: Observations): string | undefined {
  const { state, endpoint } = member;
  if (state === undefined) return endpoint === undefined ? "unstarted" : "unreachable";
  if (state.repair?.isInProgress === true) return "repairing";
  if (state.isAway === true) return "disk full";
  if (!state.hasLeader) return "leaderless";
  if (state.isLeader) return "leader";
  if (stallOf(member, cluster) !== undefined) return "stalled";
  return state.isCatchingUp === true ? "catching up" : undefined;
}

/** Control characters are escaped even in a pipe, so that a member's name cannot forge a line of advice. */
function printProblem(
  out: Output,
  { severity, summary, advice, largestUser }: Problem,
  flags: readonly string[],
): void {
  out.line("");
  out.line(printable(`${severity === "error" ? "Error" : "Warning"}: ${summary}`));
  for (const step of largestUser === undefined ? advice : [largestUser, ...advice]) {
    const words = step.command === undefined ? step.flags : ["quorate", ...step.command, ...flags];
    out.line(printable(`  - ${step.text}${words === undefined ? "." : ":"}`));
    if (words !== undefined) out.line(`      ${words.map(shellWord).join(" ")}`);
  }
}

/** Returns the flags for a suggested command. Environment variables are left out, because they will still be set. */
function connectionFlags(given: Partial<Globals>): string[] {
  return REPEATED.flatMap((key) => (given[key] === undefined ? [] : [`--${flagName(key)}=${given[key]}`]));
}
