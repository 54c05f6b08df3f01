/**
 * Checks whether the reachable members make progress. It uses each member's own report, the leader's report on that
 * member, and test requests. For etcd and earlier releases, only the test requests are available.
 */
import {
  hasLeader,
  labelOf,
  labelsOf,
  lagOf,
  leaderOf,
  type MemberState,
  type Observations,
  type ObservedMember,
  viewOf,
} from "./observations.ts";
import type { Problem } from "./problem.ts";
import { memberCommand } from "./reachability.ts";

type Finding = readonly [why: string, ...advice: string[]];

/** A member that lags by more entries than this gets a warning. With that many unapplied entries, it refuses writes. */
const MAX_LAG = 5_000;
/**
 * A snapshot transfer may pause for this long before it counts as stalled. No bytes arrive while the leader prepares
 * the snapshot, or while the receiver syncs it.
 */
const SNAPSHOT_PAUSE_MS = 60_000;
const CHECK_MTU =
  "Large packets are probably lost. Compare the MTU of the interfaces and tunnels on the path, " +
  "and test it with `ping -M do -s 1472 HOST`";
const CHECK_PATH = "Check the network in both directions between it and the leader, and the load of both";

/**
 * The explanation and advice for each reason why a member makes no progress. The leader reports "silent" and "stuck"
 * about a follower. A member reports the other reasons about itself.
 */
const STALLS: ReadonlyMap<string, Finding> = new Map<string, Finding>([
  [
    "disk",
    [
      "a write to its disk does not finish",
      "Check its disk or volume, and the kernel's log. It continues by itself when the disk does",
    ],
  ],
  [
    "silent",
    [
      "it hears the leader, but its responses do not arrive there",
      "Check the firewalls, routes and MTU from it to the leader. Its data is intact, so do not remove it",
    ],
  ],
  [
    "stuck",
    [
      "it answers the leader's heartbeats, but accepts no entries",
      "Check its disk, and the speed and MTU of the network from the leader",
    ],
  ],
  ["append", ["the leader's heartbeats reach it, but the entries do not", CHECK_MTU]],
  [
    "apply",
    [
      "it does not apply the committed entries",
      "A very large request can take that long. If this lasts, check its disk and its log",
    ],
  ],
  ["read", ["a linearizable read does not complete there", CHECK_PATH]],
  [
    "write",
    ["the writes that it accepts are not committed", `${CHECK_PATH}. If only large writes fail, check the MTU`],
  ],
]);

export function checkCommits(cluster: Observations): Problem[] {
  const leader = leaderOf(cluster);
  if (leader === undefined || !cannotCommit(leader, cluster)) return [];
  const [why, ...texts] = causeOfStalledCommits(leader, cluster);
  const summary = `The leader ${labelOf(leader)} cannot commit, so no write succeeds: ${why}`;
  return [{ code: "CommitStalled", severity: "error", summary, advice: texts.map((text) => ({ text })) }];
}

/**
 * A leader whose disk is stalled reports only that. Its followers may still form a quorum without it, so it counts as
 * unable to commit only if requests are stalled at another member.
 */
function cannotCommit(leader: ObservedMember, { members }: Observations): boolean {
  const stall = ownStallOf(leader.state);
  const stalls = members.map(({ state }) => ownStallOf(state));
  return stall === "commit" || (stall === "disk" && (stalls.includes("write") || stalls.includes("read")));
}

function causeOfStalledCommits(leader: ObservedMember, { members, hasMemberList }: Observations): Finding {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const followers = voters.filter((voter) => voter !== leader && voter.state?.hasLeader && !voter.state.isAway);
  const onDisk = [leader, ...followers].filter(({ state }) => ownStallOf(state) === "disk");
  if (onDisk.length > 0) return [`it waits for the disk of ${labelsOf(onDisk)}`, "Fix that first, as advised below"];
  const receiving = followers.filter(
    (voter) => voter.state?.health?.isReceiving || viewOf(leader, voter)?.replication === "snapshot",
  );
  if (receiving.length > 0)
    return [
      `its data is still on the way to ${labelsOf(receiving)}`,
      "Wait. If this happens often, the link is too slow for the size of the writes",
    ];
  const healthy = followers.filter((voter) => viewOf(leader, voter)?.replication !== "silent");
  const othersHaveQuorum = hasMemberList && 2 * healthy.length > voters.length;
  const stop = othersHaveQuorum ? [`Until that is fixed, stop ${labelOf(leader)}. The others then elect a leader`] : [];
  const stuck = followers.filter((voter) => voter.state?.health && viewOf(leader, voter)?.replication === "stuck");
  if (stuck.length > 0) return [`its heartbeats reach ${labelsOf(stuck)}, but its entries do not`, CHECK_MTU, ...stop];
  return [
    "too few followers accept its entries",
    "Check the followers' disks, and the speed and MTU of the network to them",
    ...stop,
  ];
}

function ownStallOf(state: MemberState | undefined): string | undefined {
  return state?.health?.stall || (state?.tested === "ok" ? undefined : state?.tested);
}

/** Returns why a member is stalled, if it is. The result is a key of `STALLS`, or a new kind from a later release. */
export function stallOf(member: ObservedMember, cluster: Observations): string | undefined {
  const { state } = member;
  const own = ownStallOf(state);
  if (own === "disk" || own === "apply") return own;
  const leader = leaderOf(cluster);
  const replication = viewOf(leader, member)?.replication;
  if (!state?.hasLeader || own === "commit") return undefined;
  if (replication === "silent" && state.tested !== "ok" && !state.health?.hasJustStarted) return "silent";
  // A stalled leader delays the requests at all members. That is reported once, as the leader's problem.
  if (leader !== undefined && cannotCommit(leader, cluster)) return undefined;
  if (state.health === undefined) return replication === "stuck" ? "stuck" : own;
  return own === "append" && replication === "snapshot" && state.health.stallMs < SNAPSHOT_PAUSE_MS ? undefined : own;
}

export function checkProgress(member: ObservedMember, cluster: Observations): Problem[] {
  const { state } = member;
  // A repair and a full disk are reported by other checks.
  if (state === undefined || state.repair?.isInProgress || state.isAway || state.health?.disk === "full") return [];
  const label = labelOf(member);
  const stall = stallOf(member, cluster);
  if (stall !== undefined) {
    const isOnThinLink = state.health?.isReceiving && (stall === "read" || stall === "write");
    const [why, ...texts] = isOnThinLink
      ? ["the leader's data arrives too slowly", "Wait. If this happens often, give it a faster link to the leader"]
      : (STALLS.get(stall) ?? [stall, "Read its log"]);
    const summary = `${label} cannot serve requests: ${why}`;
    return [{ code: "MemberStalled", severity: "error", summary, advice: texts.map((text) => ({ text })) }];
  }
  if (!state.hasLeader) {
    if (!hasLeader(cluster)) return [];
    const text =
      viewOf(member, leaderOf(cluster) ?? member)?.dialFailure === "name"
        ? "It cannot resolve the leader's host name. Check its /etc/resolv.conf and its name servers"
        : "Check the network and the peer certificates between it and the other members";
    const advice = member.isLearner ? [{ text: "If it has only just joined, wait" }, { text }] : [{ text }];
    return [{ code: "MemberCutOff", severity: "error", summary: `${label} has no contact with the leader`, advice }];
  }
  if (cluster.hasMemberList && member.name === "") {
    const advice = [{ text: "Wait until it has received the cluster's data" }];
    return [{ code: "MemberNotStarted", severity: "error", summary: `${label} is still joining`, advice }];
  }
  return checkLag(member, state, cluster);
}

function checkLag(member: ObservedMember, state: MemberState, cluster: Observations): Problem[] {
  const label = labelOf(member);
  const lag = lagOf(member, cluster);
  if (state.isCatchingUp === true || state.health?.stall === "append") {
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
  const text = "With --join it promotes itself. Otherwise make it a voter";
  const advice = memberCommand(member, cluster, "promote", text);
  return [{ code: "Learner", severity: "warning", summary, advice }];
}

export function checkSteppedDown(member: ObservedMember): Problem[] {
  if (member.state?.health?.hasSteppedDown !== true) return [];
  const summary = `${labelOf(member)} gave up its leadership, because its heartbeats arrived but its entries did not`;
  const advice = [
    { text: CHECK_MTU },
    { text: "Large requests through it may still fail. This warning ends ten minutes after the event" },
  ];
  return [{ code: "LeaderSteppedDown", severity: "warning", summary, advice }];
}
