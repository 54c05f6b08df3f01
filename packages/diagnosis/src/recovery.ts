/** Plans the recovery of a cluster without a leader, and turns the plan into advice. */
import { idToHex } from "@quorate/base";
import { planRecovery, type Recovery, rankSurvivors, type Survivor } from "./lost-quorum.ts";
import type { Observations, ObservedMember } from "./observations.ts";
import type { Step } from "./problem.ts";
import { knownToRun } from "./reachability.ts";

type Forcing = Extract<Recovery, { action: "force-new-cluster" }>;
/**
 * The plan when the best survivor is a read replica. A replica is often far from the voters' machines, so the plan
 * restores its data there instead of using --force-new-cluster.
 */
type FromReplica = Omit<Forcing, "action"> & { readonly action: "restore-replica" };

/** `survivors` is ranked best first, with damaged members last. `missing` has the known members that seem down. */
export type RecoveryReport = (Recovery | FromReplica) & {
  readonly survivors: readonly Survivor[];
  readonly missing: readonly bigint[];
};

type Forced = Extract<RecoveryReport, { best: bigint }>;

const REBUILD: Step = {
  text:
    "If the repair fails, the member's own files may still have all data. " +
    "Try this before a restore: docs/guides/recover.md#rebuild-a-backend-without-a-peer",
};

export function recoveryOf(cluster: Observations): RecoveryReport {
  const { members, raft, hasMemberList, isOneHistory } = cluster;
  const facts = [...raft.values()];
  const corrupt = facts.flatMap(({ corruptIds }) => corruptIds);
  const all = [...raft].map(([id, { lastEntry, connected }]): Survivor => {
    const { isLearner, state } = members.find((member) => member.id === id)!;
    // An alarm with member ID 0 applies to all members.
    const condition = corrupt.includes(id) || corrupt.includes(0n) ? "corrupt" : "sound";
    const data = state!.repair?.isInProgress === true ? "repairing" : condition;
    return { id, isLearner, commitIndex: state!.commitIndex, lastEntry, data, connected };
  });
  // The member list is unavailable if the login failed or only learners respond. The IDs then come from the metrics,
  // which mark read replicas but not other learners.
  const listed = hasMemberList ? members.flatMap(({ id }) => id ?? []) : facts.flatMap(({ memberIds }) => memberIds);
  const ids = [...new Set(listed)];
  const replicas = [
    ...facts.flatMap(({ replicaIds }) => replicaIds),
    ...members.flatMap(({ id, isReplica }) => (isReplica ? [id] : [])),
  ];
  const voters = ids.filter(
    (id) => !replicas.includes(id) && !members.some((member) => member.id === id && member.isLearner),
  );
  const plan = planRecovery({ voters, survivors: all, running: knownToRun(cluster), isOneHistory });
  const isFromReplica = plan.action === "force-new-cluster" && replicas.includes(plan.best);
  const recovery = isFromReplica ? { ...plan, action: "restore-replica" as const } : plan;
  const survivors = [...new Set([...rankSurvivors(all), ...all])];
  return { ...recovery, survivors, missing: ids.filter((id) => !raft.has(id) && !recovery.unseen.includes(id)) };
}

export function recoveryAdvice(report: RecoveryReport, cluster: Observations): Step[] {
  const { missing, unseen } = report;
  const who = missing.length === 0 ? "" : ` (${namesOf(missing, cluster)})`;
  const start = {
    text:
      `Start the members that are down${who} if their data exists, and run this check again. ` +
      "The cluster recovers by itself, and loses nothing, when a majority is connected",
  };
  const mayBeEtcd = report.survivors.some(({ lastEntry }) => lastEntry === undefined);
  const others = unseen.map((id) => ({
    text:
      `${namesOf([id], cluster)} does not respond here, but is running. ` +
      "It may have more data. Read its log, and run `quorate status` where it can be reached, with its endpoint" +
      (mayBeEtcd ? ". A restarted etcd does not respond without a quorum: start Quorate on its directory" : ""),
  }));
  switch (report.action) {
    case "wait": {
      const text =
        "A majority is running, so do not force a new cluster. An election takes seconds. " +
        "If this lasts, check that the members reach each other's peer URLs";
      return [{ text }, ...others];
    }
    case "choose-history": {
      const text =
        "The members that respond are of different clusters or histories, so their logs cannot be compared. " +
        "Keep all data directories, stop the members of the history that you do not want, and run this check again";
      return [{ text }];
    }
    case "restore": {
      const text = "Only if a majority is lost for good, restore a backup: no member that responds has sound data";
      const rebuild = report.survivors.some(({ data }) => data === "repairing") ? [REBUILD] : [];
      return [start, ...others, ...rebuild, { text }];
    }
    case "force-new-cluster":
      return [start, ...others, ...choiceOf(report, cluster), ...stepsOf(report, cluster)];
    case "restore-replica":
      return [start, ...others, ...choiceOf(report, cluster), ...replicaStepsOf(report, cluster)];
  }
}

function choiceOf({ best, survivors, isRankingExact, mayLoseWrites }: Forced, cluster: Observations): Step[] {
  const { name, state } = describe(best, cluster);
  const { lastEntry, commitIndex } = survivors[0]!;
  const log = lastEntry
    ? `its log ends at entry ${lastEntry.index} of term ${lastEntry.term}`
    : `it knows that entry ${commitIndex} is committed`;
  const loss = mayLoseWrites
    ? "Writes that it has not received are lost, even acknowledged ones. " +
      `It has applied revision ${state?.revision}; a backup may be newer`
    : "It has every acknowledged write, unless the membership was being changed";
  const texts = [
    "Continue only if a majority is lost for good. Make sure that the missing members are stopped, and not just " +
      "cut off from here: they may still be serving, and the next steps would split the cluster in two",
    `The best survivor is ${name}: ${log}. ${loss}`,
    !cluster.hasMemberList && "Only the given endpoints were compared. Give those of all members with --endpoints",
    !isRankingExact && "Not every survivor reports the end of its log, so another one may have a few more writes",
    lastEntry === undefined &&
      "If it runs etcd, start Quorate on its directory in the next steps: etcd would drop the end of its log",
  ];
  return texts.flatMap((text) => (text === false ? [] : [{ text }]));
}

function stepsOf(report: Forced, cluster: Observations): Step[] {
  const { name, endpoint } = describe(report.best, cluster);
  const hasAlarm = [...cluster.raft.values()].some(({ corruptIds }) => corruptIds.length > 0);
  const login = needsPassword(cluster) ? ["--join-user=root"] : [];
  const access = [
    "its usual flags",
    ...(login.length > 0 ? ["root's password in ETCD_JOIN_PASSWORD"] : []),
    ...(/^(https|unixs):/.test(endpoint ?? "") ? ["the --join-cacert, --join-cert and --join-key that it needs"] : []),
  ];
  return [
    stopStepOf(report, cluster),
    { text: `Start ${name} once with its usual flags and this one`, flags: ["--force-new-cluster"] },
    { text: "When it is the leader, remove that flag from its configuration, and restart it" },
    ...(hasAlarm ? [{ text: "End the CORRUPT alarm", command: ["alarm", "disarm"] }] : []),
    {
      text: `Start each other member on an empty directory, never its old one, with ${access.join(", ")}, and`,
      flags: [`--join=${endpoint}`, ...login],
    },
  ];
}

/** Without a leader, a password fails in `status`, but a certificate works. The dashboard assumes a password. */
function needsPassword({ authError, members }: Observations): boolean {
  return (
    authError !== undefined || members.some(({ isAskedByPeer, state }) => isAskedByPeer && state?.health?.auth === "on")
  );
}

function replicaStepsOf(report: Forced, cluster: Observations): Step[] {
  const text =
    `${describe(report.best, cluster).name} is a read replica. Restore the first new voter from its data directory DIR. ` +
    '"Only replicas are left" in docs/guides/recover.md has the other flags and the next steps';
  const restore = ["quorate", "snapshot", "restore", "DIR/member/snap/db", "--skip-hash-check"];
  return [stopStepOf(report, cluster), { text, flags: restore }];
}

function stopStepOf({ survivors, unseen }: Forced, cluster: Observations): Step {
  const running = namesOf([...survivors.map(({ id }) => id), ...unseen], cluster);
  return { text: `Stop ${running}, and keep a copy of each data directory` };
}

function namesOf(ids: readonly bigint[], cluster: Observations): string {
  return ids.map((id) => describe(id, cluster).name).join(", ");
}

/** Looks up a member by ID. If its name is unknown, its ID and endpoint are used as the name. */
function describe(id: bigint, { members }: Observations): Partial<ObservedMember> & { readonly name: string } {
  const member = members.find((one) => one.id === id);
  const place = member?.endpoint === undefined ? "" : ` at ${member.endpoint}`;
  return { ...member, name: member?.name || `${idToHex(id)}${place}` };
}
