/**
 * Turns what was observed of a cluster into problems, each with advice. It is pure and runs in a browser. Texts contain
 * names and errors from the cluster as they are, so whoever shows them must escape them.
 */
import { idToHex } from "@quorate/base";
import type { Alarm } from "./maintenance.ts";

/** What a member reports about itself. */
export type MemberState = {
  readonly version: string;
  readonly isLeader: boolean;
  readonly hasLeader: boolean;
  readonly revision: number;
  readonly compactRevision: number | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** Undefined if it is unknown, or there is none. */
  readonly quota: number | undefined;
  /** Only Quorate reports it. */
  readonly memory: "ok" | "high" | "exhausted" | undefined;
  /** From Quorate only. */
  readonly isDiskLow?: boolean | undefined;
  /** From Quorate only: the member serves no keys, because its data may be old. */
  readonly isCatchingUp?: boolean | undefined;
  /** From Quorate only: old revisions are filling the quota, and nobody compacts them. */
  readonly needsRetention?: boolean | undefined;
  /** It is set while the audit log cannot be written. With --audit-strict the member is then refusing changes. */
  readonly auditLog?: "blocked" | "refusing" | undefined;
  /** From Quorate only. `recent` counts the last 24 hours. During a repair the other fields are empty. */
  readonly repair?: { readonly isInProgress: boolean; readonly recent: number } | undefined;
  /** From Quorate only, while the member is much slower than its peers. Its metrics have only the cause. */
  readonly slowness?: { readonly cause: string; readonly ownMs?: number; readonly peersMs?: number } | undefined;
};

export type ObservedCertificate = {
  /** The certificate belongs to a client port, a peer port, the observer, or a CA that signed one of these. */
  readonly use: "server" | "peer" | "client" | "ca";
  readonly subject: string;
  readonly validFromMs: number;
  readonly validToMs: number;
};

export type ObservedMember = {
  /** Undefined for an endpoint that does not respond, if the member list is unknown. */
  readonly id: bigint | undefined;
  /** Empty if it is unknown. */
  readonly name: string;
  /** Its client URL. Undefined if it has never started, and so has none. */
  readonly endpoint: string | undefined;
  readonly peerUrls: readonly string[];
  /** Another member has asked it, at `peerUrls`. Otherwise the observer has, at `endpoint`. */
  readonly isAskedByPeer?: boolean | undefined;
  readonly isLearner: boolean;
  /** A read replica is also a learner. */
  readonly isReplica?: boolean | undefined;
  /** Counts the committed entries that a read replica has not acknowledged, according to the leader. */
  readonly replicaLag?: number | undefined;
  readonly state: MemberState | undefined;
  /** Why there is no state. */
  readonly error: string | undefined;
  readonly certificates: readonly ObservedCertificate[];
};

export type Observations = {
  readonly nowMs: number;
  readonly members: readonly ObservedMember[];
  /** If not, `members` has only the endpoints that the observer was given. */
  readonly hasMemberList: boolean;
  /** Undefined if no member has reported them. */
  readonly alarms: readonly Alarm[] | undefined;
  /** Why members refused the observer's login or calls. */
  readonly authError: string | undefined;
  readonly historyId?: bigint | undefined;
  /** Given endpoints that belong to another cluster, or to another history of this one. */
  readonly foreignEndpoints: readonly string[];
  /** Endpoints of members without a leader, whose history this cluster has replaced. */
  readonly supersededEndpoints?: readonly string[] | undefined;
  readonly clientCertificate: ObservedCertificate | undefined;
};

/** `command` has the arguments of `quorate`, without those for the connection. */
export type Step = { readonly text: string; readonly command?: readonly string[] };

export type Problem = {
  readonly code:
    | "Unreachable"
    | "NoLeader"
    | "MemberUnreachable"
    | "MemberNotStarted"
    | "MemberCutOff"
    | "MemberLags"
    | "MemberSlow"
    | "Learner"
    | "NoSpace"
    | "NearQuota"
    | "NoRetention"
    | "Corrupt"
    | "Repairing"
    | "Repaired"
    | "Memory"
    | "DiskSpace"
    | "AuditLog"
    | "Certificate"
    | "AccessDenied"
    | "OtherHistory"
    | "ForeignEndpoint";
  /** An error needs action now. */
  readonly severity: "error" | "warning";
  readonly summary: string;
  readonly advice: readonly Step[];
};

/** The fraction of its quota from which a database is nearly full. */
export const NEARLY_FULL = 0.8;
/** In entries. With such a backlog of its own, a member refuses writes. */
const MAX_LAG = 5_000;
/** With this many repairs in a day, the hardware is the likely cause. */
const SUSPECT_DISK_REPAIRS = 3;
const DAY_MS = 86_400_000;
/** A certificate is due for renewal in its last 30 days or, if it is short-lived, in the last fifth of its life. */
const RENEW_WITHIN_MS = 30 * DAY_MS;
const RENEW_WITHIN_FRACTION = 0.2;
const DISARM: Step = { text: "Allow writes again", command: ["alarm", "disarm"] };

/** Errors come first. The cluster does not depend on a read replica, so the state of one causes only warnings. */
export function diagnose(cluster: Observations): Problem[] {
  const problems = [
    ...checkLeader(cluster),
    ...checkAccess(cluster),
    ...(cluster.supersededEndpoints ?? []).map(otherHistoryAt),
    ...checkCorruption(cluster),
    ...checkSpace(cluster),
    ...checkRetention(cluster),
    ...cluster.members.flatMap((member) =>
      [
        ...(checkReplica(member, cluster) ?? checkMember(member, cluster)),
        ...checkSlowness(member),
        ...checkRepair(member),
        ...checkMemory(member),
        ...checkDisk(member, cluster),
        ...checkAuditLog(member),
      ].map((problem): Problem => (member.isReplica === true ? { ...problem, severity: "warning" } : problem)),
    ),
    ...checkCertificates(cluster),
  ];
  return problems.sort((a, b) => Number(b.severity === "error") - Number(a.severity === "error"));
}

/**
 * Counts the committed entries that a member has not applied yet. It is undefined unless the leader has responded, and
 * also the member if that is not a read replica.
 */
export function lagOf({ state, replicaLag }: ObservedMember, { members }: Observations): number | undefined {
  const commits = members.flatMap((member) => (member.state?.isLeader === true ? [member.state.commitIndex] : []));
  if (state === undefined || state.repair?.isInProgress === true || commits.length === 0) return replicaLag;
  return Math.max(0, Math.max(...commits) - state.appliedIndex);
}

/** The best name that is known. */
export function labelOf({ name, id, endpoint }: ObservedMember): string {
  return name || (id === undefined ? (endpoint ?? "") : idToHex(id));
}

function hasLeader({ members }: Observations): boolean {
  return members.some(({ state }) => state?.hasLeader);
}

function checkLeader(cluster: Observations): Problem[] {
  const { members, hasMemberList, authError } = cluster;
  if (hasLeader(cluster)) return [];
  if (members.every(({ state }) => state === undefined)) {
    if (authError !== undefined) return [];
    const advice = [
      { text: "Check that the members are running, and that the endpoints, TLS settings and dial timeout are right" },
    ];
    return [{ code: "Unreachable", severity: "error", summary: "No member responds", advice }];
  }
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ state }) => state !== undefined && state.repair?.isInProgress !== true).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const count = hasMemberList ? `: ${up} of ${voters.length} voters respond, and a quorum is ${quorum}` : "";
  const advice =
    hasMemberList && up >= quorum
      ? [{ text: "An election takes seconds. If this lasts, check that the members reach each other's peer URLs" }]
      : [
          { text: "Start the members that are down. The cluster recovers by itself when a majority is connected" },
          {
            text:
              "Only if a majority is lost for good: restore a snapshot, or restart one surviving member with " +
              "--force-new-cluster and add new members to it. Both can lose the latest writes",
          },
        ];
  if (members.every(({ state, isReplica }) => state === undefined || isReplica))
    advice[1] = {
      text: 'Only if the voters are lost for good: follow "Only replicas are left" in docs/guides/recover.md',
    };
  const summary = `The cluster has no leader and accepts no writes${count}`;
  return [{ code: "NoLeader", severity: "error", summary, advice }];
}

function checkAccess({ authError, foreignEndpoints }: Observations): Problem[] {
  const problems = foreignEndpoints.map(
    (endpoint): Problem => ({
      code: "ForeignEndpoint",
      severity: "error",
      summary: `${endpoint} belongs to another cluster`,
      advice: [
        { text: "Remove it from the endpoints: a client that uses both clusters splits its data" },
        {
          text: "If both were one cluster before a restore or a forced start, stop the members of the one that you do not want, and keep their directories",
        },
      ],
    }),
  );
  if (authError === undefined) return problems;
  const summary = `This report is incomplete without a login: ${authError}`;
  const advice = [{ text: "Log in as root, with --user or a client certificate. A password login needs a leader" }];
  return [...problems, { code: "AccessDenied", severity: "error", summary, advice }];
}

function otherHistoryAt(endpoint: string): Problem {
  const summary = `${endpoint} runs on a directory of another history, as from before a restore or a forced start`;
  const advice = [
    {
      text: "Stop that member, and move its data directory aside. Keep it: it may have writes that this cluster lacks",
    },
    { text: "If this cluster has the data that you want, start that member empty, with --join ENDPOINTS --replace" },
  ];
  return { code: "OtherHistory", severity: "error", summary, advice };
}

/** Returns undefined unless the member is a read replica that does not respond. */
function checkReplica(member: ObservedMember, cluster: Observations): Problem[] | undefined {
  const { isReplica, state, id, endpoint, error } = member;
  if (!isReplica || state !== undefined || cluster.supersededEndpoints?.some((url) => url === endpoint))
    return undefined;
  const advice: Step[] = [{ text: "The voters do not need it. Start it if it is down, or check its log and network" }];
  if (id !== undefined && hasLeader(cluster))
    advice.push({ text: "If it is gone for good, remove it", command: ["member", "remove", idToHex(id)] });
  const [code, what] =
    endpoint === undefined
      ? (["MemberNotStarted", "has not finished joining"] as const)
      : (["MemberUnreachable", `cannot be reached: ${error}`] as const);
  return [{ code, severity: "warning", summary: `The read replica ${labelOf(member)} ${what}`, advice }];
}

function checkMember(member: ObservedMember, cluster: Observations): Problem[] {
  const { state, endpoint, peerUrls } = member;
  if (cluster.supersededEndpoints?.some((url) => url === endpoint)) return [];
  const label = labelOf(member);
  // Changes of membership need a leader.
  const command = (text: string, verb: string): Step[] =>
    member.id !== undefined && cluster.hasMemberList && hasLeader(cluster)
      ? [{ text, command: ["member", verb, idToHex(member.id)] }]
      : [];
  if (state === undefined && endpoint === undefined) {
    const start = {
      text: `If it is joining, wait, or read its log. Otherwise start it with --initial-cluster-state existing and the peer URL ${peerUrls.join(",")}`,
    };
    const advice = [
      start,
      ...command("Or, if it was added by mistake, remove it", "remove"),
      ...waitingFor(member, cluster),
    ];
    return [{ code: "MemberNotStarted", severity: "error", summary: `${label} was added but has not started`, advice }];
  }
  if (state === undefined) {
    const summary = `${label} cannot be reached: ${member.error}`;
    const urls = member.isAskedByPeer === true ? `its peer URL ${peerUrls.join(",")}` : endpoint;
    const check = {
      text: `Start it if it is down; if it exits, its log says why. If it is running, read its log and check the path to ${urls}`,
    };
    const replace = "Only if its data is lost or damaged, start it empty with --join ENDPOINTS --replace, or remove it";
    const remove = command(replace, "remove");
    const advice = [check, ...remove, ...waitingFor(member, cluster)];
    return [{ code: "MemberUnreachable", severity: "error", summary, advice }];
  }
  if (state.repair?.isInProgress === true) return [];
  if (!state.hasLeader) {
    if (!hasLeader(cluster)) return [];
    const advice = [{ text: "Check the network and the peer certificates between it and the other members" }];
    return [{ code: "MemberCutOff", severity: "error", summary: `${label} has no contact with the leader`, advice }];
  }
  if (cluster.hasMemberList && member.name === "") {
    const advice = [{ text: "Wait until it has received the cluster's data" }];
    return [{ code: "MemberNotStarted", severity: "error", summary: `${label} is still joining`, advice }];
  }
  const lag = lagOf(member, cluster);
  if (state.isCatchingUp === true) {
    const summary = `${label} is catching up, and serves no clients until then`;
    const wait = member.isReplica === true ? "" : "Wait before you stop another member. ";
    const advice = [{ text: `${wait}If this lasts, check its disk, CPU and network` }];
    return [{ code: "MemberLags", severity: "warning", summary, advice }];
  }
  if (lag !== undefined && lag > MAX_LAG) {
    const advice = [{ text: "A member that has just started catches up. Otherwise check its disk, CPU and network" }];
    return [{ code: "MemberLags", severity: "warning", summary: `${label} is ${lag} entries behind`, advice }];
  }
  if (!member.isLearner || member.isReplica === true || lag === undefined) return [];
  const summary = `${label} is a learner that has caught up; it does not vote`;
  return [{ code: "Learner", severity: "warning", summary, advice: command("Make it a voter", "promote") }];
}

/** Says what a cluster that otherwise works cannot do without this member. */
function waitingFor(member: ObservedMember, cluster: Observations): Step[] {
  if (!cluster.hasMemberList || !hasLeader(cluster)) return [];
  const hasStarted = member.endpoint !== undefined;
  const waiting = ["changing the cluster version"];
  if (hasStarted) waiting.push("drawing a missing history ID");
  if (!member.isLearner) waiting.push("automatic defragmentation");
  if (!member.isLearner && hasStarted) waiting.push("the automatic end of NOSPACE");
  return [{ text: `On hold until ${labelOf(member)} responds or is removed: ${waiting.join(", ")}` }];
}

function checkCorruption(cluster: Observations): Problem[] {
  const { alarms = [], members } = cluster;
  const ids = alarms.filter(({ type }) => type === "CORRUPT").map(({ memberId }) => memberId);
  const [id] = ids;
  if (id === undefined) return [];
  const problem = (what: string, ...advice: Step[]): Problem[] => [
    { code: "Corrupt", severity: "error", summary: `The CORRUPT alarm blocks all writes: ${what}`, advice },
  ];
  const damaged = members.find((member) => member.id === id);
  if (id === 0n || ids.length > 1 || (damaged !== undefined && members.length === 1))
    return problem("no majority agrees on the data", { text: "Restore every member from a snapshot" });
  // The steps below need a leader, and until there is one, the vote of the named member may be needed.
  if (!hasLeader(cluster)) {
    const text = "Keep all data directories. When the cluster has a leader again, run this check again";
    return problem(`it names ${damaged === undefined ? idToHex(id) : labelOf(damaged)}`, { text });
  }
  if (damaged === undefined) return problem(`it names ${idToHex(id)}, which is no longer a member`, DISARM);
  const label = labelOf(damaged);
  return problem(
    `the data of ${label} differs from the others'`,
    { text: `Stop ${label} and move its data directory aside` },
    { text: "Remove it", command: ["member", "remove", idToHex(id)] },
    DISARM,
    {
      text: "Add it again, and start it with an empty directory; keep the old one until the cluster is healthy",
      command: ["member", "add", label, "--peer-urls", damaged.peerUrls.join(",")],
    },
  );
}

function checkSpace({ alarms = [], members: all }: Observations): Problem[] {
  // A read replica ignores its quota.
  const members = all.filter(({ isReplica }) => !isReplica);
  const states = members.flatMap(({ state }) => state ?? []);
  const full = members.flatMap((member) => {
    const { dbSize = 0, quota = Number.POSITIVE_INFINITY } = member.state ?? {};
    return dbSize > quota * NEARLY_FULL ? [`${labelOf(member)} uses ${Math.round((100 * dbSize) / quota)}%`] : [];
  });
  const usage = full.length === 0 ? "" : `${full.join(", ")} of the quota`;
  const isAlarmed = alarms.some(({ type }) => type === "NOSPACE");
  if (!isAlarmed && full.length === 0) return [];
  const revision = Math.max(0, ...states.map((state) => state.revision));
  // A second compaction at the same revision would fail.
  const hasHistory = states.every(({ compactRevision = 0 }) => compactRevision < revision);
  const compact = { text: "Discard the old revisions", command: ["compact", `${revision}`, "--physical"] };
  const free = [...(hasHistory ? [compact] : []), { text: "Release the space", command: ["defrag", "--cluster"] }];
  const more = { text: "If that is not enough, delete keys and repeat, or raise --quota-backend-bytes on each member" };
  if (!isAlarmed) return [{ code: "NearQuota", severity: "warning", summary: usage, advice: [...free, more] }];
  const cause = usage || "a database reached its quota, or a disk was full";
  const summary = `The NOSPACE alarm blocks all writes except deletions: ${cause}`;
  return [{ code: "NoSpace", severity: "error", summary, advice: [...free, DISARM, more] }];
}

function checkRetention({ members }: Observations): Problem[] {
  if (!members.some(({ state, isReplica }) => state?.needsRetention && !isReplica)) return [];
  const summary = "The database is over half full, mostly with old revisions, and nothing compacts them";
  const text =
    "Restart the members one at a time with --auto-compaction-retention=1h to keep old revisions for an hour. " +
    "A compaction by hand helps only until the database has filled again";
  return [{ code: "NoRetention", severity: "warning", summary, advice: [{ text }] }];
}

const CHECK_CPU = "Check its CPU limit, other load on its machine, and whether it is swapping";
const SLOW_CAUSES: ReadonlyMap<string, readonly [what: string, verb: string, advice: string]> = new Map([
  ["disk", ["its disk", "takes", "Check its disk for errors, throttling and other load, or move it to a faster one"]],
  ["event_loop", ["its event loop", "is delayed by", CHECK_CPU]],
  ["apply", ["applying entries", "takes", `${CHECK_CPU}. Its log names slow requests`]],
]);

function checkSlowness(member: ObservedMember): Problem[] {
  const { slowness, isLeader } = member.state ?? {};
  if (slowness === undefined) return [];
  const { cause, ownMs, peersMs } = slowness;
  // A later release may have further causes.
  const [what, verb, text] = SLOW_CAUSES.get(cause) ?? [cause, "takes", "Check its disk and CPU"];
  const times =
    ownMs === undefined || peersMs === undefined
      ? "is much slower than at its peers"
      : `${verb} ${Math.round(ownMs)} ms, against ${Math.round(peersMs)} ms at its peers`;
  const summary = `${labelOf(member)} is slow: ${what} ${times}`;
  const move = { text: "It is the leader, so it can delay all requests. If it stays the leader, move the leadership" };
  return [{ code: "MemberSlow", severity: "warning", summary, advice: [{ text }, ...(isLeader ? [move] : [])] }];
}

function checkRepair(member: ObservedMember): Problem[] {
  const { isInProgress = false, recent = 0 } = member.state?.repair ?? {};
  const label = labelOf(member);
  const problems: Problem[] = [];
  if (isInProgress) {
    const advice = [{ text: "Keep the other members running. It returns by itself; its log shows what it waits for" }];
    problems.push({ code: "Repairing", severity: "error", summary: `${label} is repairing its data`, advice });
  }
  if (recent === 0) return problems;
  const summary = `${label} has repaired its data ${recent === 1 ? "once" : `${recent} times`} in 24 hours`;
  const [severity, text] =
    recent < SUSPECT_DISK_REPAIRS
      ? (["warning", "Its log names the cause. Check the kernel's log for disk errors"] as const)
      : (["error", "Its disk or memory is probably failing: move the member to other hardware"] as const);
  return [...problems, { code: "Repaired", severity, summary, advice: [{ text }] }];
}

function checkMemory(member: ObservedMember): Problem[] {
  const { memory = "ok" } = member.state ?? {};
  if (memory === "ok") return [];
  const advice = [{ text: "Delete keys and compact, revoke leases, or restart the member with more memory" }];
  const [severity, what] = memory === "high" ? (["warning", "is near"] as const) : (["error", "has reached"] as const);
  return [{ code: "Memory", severity, summary: `${labelOf(member)} ${what} its memory limit`, advice }];
}

function checkDisk(member: ObservedMember, { members, hasMemberList }: Observations): Problem[] {
  if (member.state?.isDiskLow !== true) return [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  const withSpace = voters.filter(({ state }) => state && !state.isDiskLow);
  const acceptsWrites = !hasMemberList || member.isReplica === true || 2 * withSpace.length > voters.length;
  const summary = `${labelOf(member)} is low on disk space${acceptsWrites ? "" : ", and writes that add data fail"}`;
  const advice = [{ text: "Delete other files or enlarge the volume, but keep all files of the data directory" }];
  return [{ code: "DiskSpace", severity: acceptsWrites ? "warning" : "error", summary, advice }];
}

function checkAuditLog(member: ObservedMember): Problem[] {
  const { auditLog } = member.state ?? {};
  if (auditLog === undefined) return [];
  const isRefusing = auditLog === "refusing";
  const summary = `${labelOf(member)} cannot write its audit log, and ${isRefusing ? "refuses changes" : "may lose records"}`;
  const advice = [
    { text: "Free space on the disk of its --audit-log, or start the reader of that pipe. Its log names the cause" },
    { text: "It then continues by itself. A restart would lose the records that it has queued" },
  ];
  return [{ code: "AuditLog", severity: isRefusing ? "error" : "warning", summary, advice }];
}

const RENEWALS: Readonly<Record<ObservedCertificate["use"], string>> = {
  server: "Replace the files of its --cert-file and --key-file; no restart is needed",
  peer: "Replace the files of its --peer-cert-file and --peer-key-file; no restart is needed",
  client: "Get a new client certificate from the cluster's CA",
  ca: "Give all members and clients a file with the old CA and a new one, then renew every certificate",
};

function checkCertificates({ members, clientCertificate, nowMs }: Observations): Problem[] {
  // By title, so that a CA is reported once.
  const all = new Map<string, ObservedCertificate>();
  for (const member of members) {
    for (const certificate of member.certificates) {
      const { use, subject, validToMs } = certificate;
      const title = use === "ca" ? `The CA certificate ${subject}` : `The ${use} certificate of ${labelOf(member)}`;
      if (validToMs < (all.get(title)?.validToMs ?? Number.POSITIVE_INFINITY)) all.set(title, certificate);
    }
  }
  if (clientCertificate !== undefined) all.set("Your client certificate", clientCertificate);
  return [...all].flatMap(([title, { use, validFromMs, validToMs }]): Problem[] => {
    const problem = (severity: Problem["severity"], what: string, text = RENEWALS[use]): Problem[] => [
      { code: "Certificate", severity, summary: `${title} ${what}`, advice: [{ text }] },
    ];
    if (nowMs > validToMs) return problem("error", `expired at ${timeOf(validToMs)}`);
    if (nowMs < validFromMs)
      return problem("error", `is not valid before ${timeOf(validFromMs)}`, "Check the clocks here and at the CA");
    const dueMs = Math.min(RENEW_WITHIN_MS, (validToMs - validFromMs) * RENEW_WITHIN_FRACTION);
    return validToMs - nowMs < dueMs ? problem("warning", `expires at ${timeOf(validToMs)}`) : [];
  });
}

function timeOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
