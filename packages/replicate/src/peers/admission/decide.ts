/**
 * Decides whether a replica works with a peer. `decidePeer` changes nothing; ../peer-view.ts carries out its verdict.
 *
 * Raft assumes that all logs began with the same data, and that no replica forgets a vote or an acknowledgement. So a
 * cluster is identified by its founding: its first members, or the restore that began it. (The transport and the
 * storage check its name.) Replicas send each other a status (../status.ts) with their founding, and with the random id
 * of their storage. After each start of a replica, each peer of the same founding checks it against what it remembers.
 *
 * A replica "is founding" until it may write the first members to its empty log, and "blank" while it joins without
 * data. A blank replica differs from no restore, and unknown first members differ from no others.
 *
 * The replica ENDS, with an error from explain.ts, if:
 * - wiped: it began empty, and the peer knows it by another storage id.
 * - old-copy: the peer holds a vote, an acknowledgement or a commit of this replica that its log lacks.
 * - lost-commits: it is the only voter, and the peer has committed an entry that its log lacks. only-voter.ts finds it.
 * - leader-lacks: its leader lacks an entry that it has committed. commit-points.ts finds it.
 * - not-restored: it is founding, and the peer was restored.
 * - outnumbered: most of its voters differ from it in their restore, and none of those is founding.
 * - must-join: it is founding, and the peer's cluster has begun without it as a voter.
 * - late-founder: it is founding, and the peer has already written other first members.
 * - cannot-follow: a leader began with other first members, and this log has nothing but its own first members, or
 *   lists one at an index where the leader has an entry of a later term.
 *
 * It IGNORES the peer if:
 * - other-restore: they were not restored from the same backup with the same members, or only one was restored.
 * - wiped-peer: their foundings differ because the peer was wiped. The peer ends when it gets this replica's status.
 * - other-first-members: they have different first members. For a status, that counts once both have written them.
 * - founding-apart: they have different first members and both are founding, so they cannot start a cluster together.
 * - only-voter: its log proves that it is the only voter, and the peer was never a member, or is a learner that acts
 *   as a leader.
 *
 * It WAITS, and drops the peer's message, if:
 * - unchecked: the peer has not checked this start yet. For a message, only cannot-follow is tested before this.
 * - stale-status: the peer sends entries or a snapshot, but its last status was blank, so its founding is unknown.
 *
 * In all other cases it ACCEPTS the peer. It need not block a peer that has lost data, because that peer waits for
 * this replica's `checkPeerStart`, and then ends.
 *
 * Three cases do not depend on the peer's identity, and are decided elsewhere:
 * - ../../running/receiver.ts rejects a removed peer, and ends this replica when a peer reports its removal.
 * - ../../running/raft-member.ts ends it if a leader's commit index is beyond its log.
 * - ../peer-view.ts drops a sender that has this replica's id, or that is one more than it can track.
 */
import { type Message, MessageType } from "@quorate/proto";
import { type Members, votersOf } from "../../members.ts";
import type { PeerRecord, PeerStatus } from "../status.ts";
import { contradictsFirstMembers, FOUNDING_TERM, isFoundingEntry } from "./first-members.ts";
import type { LineageStatus } from "./lineage.ts";
import { isWiped, type LogHolder, mayHaveOtherVoters, missingFromLog } from "./lost-data.ts";

/** This replica. Its functions only read. */
export type Self = LogHolder & {
  /** The id of this start. */
  readonly run: string;
  readonly storage: Pick<PeerStatus, "disk" | "startedEmpty">;
  readonly lineage: { readonly own: LineageStatus; readonly isFounding: boolean };
  /** The last status of a peer, and what this replica has saved about it. */
  readonly statusOf: (id: bigint) => PeerStatus | undefined;
  readonly recordOf: (id: bigint) => PeerRecord | undefined;
};

export type Peer = {
  readonly id: bigint;
  /** The peer's last status. */
  readonly status: PeerStatus | undefined;
  /** True once this start has passed the peer's check. */
  readonly hasAccepted: boolean;
};

/** What has arrived from the peer: a status, which is now `peer.status`, or a message for raft. */
export type Arrival = PeerStatus | Message;

export type End =
  | {
      readonly kind: "end";
      readonly reason: "wiped" | "not-restored" | "outnumbered" | "must-join" | "late-founder" | "cannot-follow";
    }
  | { readonly kind: "end"; readonly reason: "old-copy"; readonly missing: string }
  | { readonly kind: "end"; readonly reason: "lost-commits" | "leader-lacks"; readonly index: number };

export type Ignore = {
  readonly kind: "ignore";
  readonly reason: "other-restore" | "wiped-peer" | "other-first-members" | "founding-apart" | "only-voter";
};

export type Verdict =
  { readonly kind: "accept" } | { readonly kind: "wait"; readonly reason: "unchecked" | "stale-status" } | Ignore | End;

const ACCEPT: Verdict = { kind: "accept" };
const UNCHECKED: Verdict = { kind: "wait", reason: "unchecked" };
const FROM_LEADER: readonly MessageType[] = [MessageType.MsgApp, MessageType.MsgHeartbeat, MessageType.MsgSnap];

/** Raft gets only the messages that are accepted. */
export function decidePeer(self: Self, peer: Peer, arrival: Arrival): Verdict {
  if (isMessage(arrival)) return onMessage(self, peer, arrival);
  if (isOfOtherFounding(self, arrival)) return onOtherFounding(self, peer.id, arrival);
  const verdict = peer.hasAccepted ? ACCEPT : onStartCheck(self, peer.id, arrival);
  if (verdict.kind !== "accept" || !self.lineage.isFounding || !hasOtherFirstMembers(self, arrival)) return verdict;
  return arrival.isFounding ? { kind: "ignore", reason: "founding-apart" } : { kind: "end", reason: "late-founder" };
}

/** A status is parsed from JSON, so it holds no bigint, whatever fields a later release adds. */
function isMessage(arrival: Arrival): arrival is Message {
  return "from" in arrival && typeof arrival.from === "bigint";
}

function onOtherFounding(self: Self, id: bigint, status: PeerStatus): Verdict {
  // A wiped first member begins a cluster without a restore id. It must end, and not the peers that have the data.
  const record = status.records.find(([other]) => other === `${self.id}`)?.[1];
  if (self.lineage.own.restoreId === undefined && isWiped(self.storage, record))
    return { kind: "end", reason: "wiped" };
  if (status.restoreId === undefined && isWiped(status, self.recordOf(id)))
    return { kind: "ignore", reason: "wiped-peer" };
  if (!hasOtherRestore(self, status)) return { kind: "ignore", reason: "other-first-members" };
  if (self.lineage.isFounding) return { kind: "end", reason: "not-restored" };
  const voters = votersOf(self.members());
  const others = voters.map(self.statusOf).filter((voter) => hasOtherRestore(self, voter));
  const isOutnumbered = 2 * others.length > voters.length && !others.some((voter) => voter?.isFounding);
  return isOutnumbered ? { kind: "end", reason: "outnumbered" } : { kind: "ignore", reason: "other-restore" };
}

/** Reads the result of the peer's `checkPeerStart`. */
function onStartCheck(self: Self, id: bigint, { startCheck: check, isFounding }: PeerStatus): Verdict {
  if (check?.run !== self.run) return UNCHECKED;
  if (check.problem === "lostData") return { kind: "end", reason: "wiped" };
  // A peer that is founding too may be the one with the wrong list.
  if (check.problem === "mustJoin" && self.lineage.isFounding && !isFounding)
    return { kind: "end", reason: "must-join" };
  const missing = missingFromLog(self, id, check.report);
  return missing === undefined ? ACCEPT : { kind: "end", reason: "old-copy", missing };
}

function onMessage(self: Self, { status, hasAccepted }: Peer, message: Message): Verdict {
  // A peer that has begun with other first members never checks this start, so its message counts without the check.
  const isEvidence = hasAccepted ? !hasOtherRestore(self, status) : haveBegunApart(self, status);
  if (isEvidence && cannotFollow(self, status, message)) return { kind: "end", reason: "cannot-follow" };
  if (!hasAccepted) return UNCHECKED;
  if (isStrangerToOnlyVoter(self, message)) return { kind: "ignore", reason: "only-voter" };
  if (hasOtherRestore(self, status)) return { kind: "ignore", reason: "other-restore" };
  if (hasOtherFirstMembers(self, status)) return { kind: "ignore", reason: "other-first-members" };
  const bringsData = message.type === MessageType.MsgApp || message.type === MessageType.MsgSnap;
  return bringsData && status?.isBlank ? { kind: "wait", reason: "stale-status" } : ACCEPT;
}

/** The entries of the first members count as committed, so raft never replaces them with the leader's. */
function cannotFollow(self: Self, sender: PeerStatus | undefined, message: Message): boolean {
  const { log } = self;
  if (contradictsFirstMembers(message, log)) return true;
  const isFromOtherLeader = FROM_LEADER.includes(message.type) && hasOtherFirstMembers(self, sender);
  return isFromOtherLeader && isFoundingEntry(log, log.lastIndex());
}

/**
 * The only voter would have committed the sender's addition or promotion itself, so the sender is in another cluster.
 * That holds even if the first members have been forgotten.
 */
function isStrangerToOnlyVoter(self: Self, message: Message): boolean {
  return !fitsMembers(self.members(), message) && isOnlyVoter(self);
}

/** Returns true if the whole log leaves this replica as the only voter. */
export function isOnlyVoter(self: Self): boolean {
  const { id, log, members, appliedIndex, lineage } = self;
  if (votersOf(members()).join() !== `${id}` || mayHaveOtherVoters(self)) return false;
  // A log that ends within the list of first members may lack the rest of that list.
  return lineage.own.firstMembers === `${id}` || log.term(appliedIndex()) > FOUNDING_TERM;
}

/** Returns true if the sender is or was a member, and does not act as a leader although it is a learner. */
function fitsMembers({ urls, learners, removed }: Members, { from, type }: Message): boolean {
  return removed.has(from) || (urls.has(from) && !(learners.has(from) && FROM_LEADER.includes(type)));
}

/**
 * This replica's check of a peer's start, which the peer reads in `onStartCheck`. It waits if this replica cannot tell
 * yet. A peer of another founding is not checked.
 */
export function checkPeerStart(
  self: Self,
  id: bigint,
  status: PeerStatus,
): "wait" | "passed" | "lostData" | "mustJoin" {
  if (isWiped(status, self.recordOf(id))) return "lostData";
  // This replica is joining and has no data yet. It cannot judge the peer until it knows the cluster's members.
  if (status.applied === 0 && !self.lineage.isFounding && self.appliedIndex() === 0) return "wait";
  if (!status.isFounding || votersOf(self.members()).includes(id)) return "passed";
  // The peer may be one of the first members that this replica has not applied yet.
  return isFoundingEntry(self.log, self.appliedIndex() + 1) ? "wait" : "mustJoin";
}

export function isOfOtherFounding(self: Self, peer: PeerStatus): boolean {
  return hasOtherRestore(self, peer) || haveBegunApart(self, peer);
}

/** Other first members are final only once both have written them. */
function haveBegunApart(self: Self, peer: PeerStatus | undefined): boolean {
  return !self.lineage.isFounding && peer?.isFounding === false && hasOtherFirstMembers(self, peer);
}

function hasOtherRestore({ lineage: { own } }: Self, peer: LineageStatus | undefined): boolean {
  return peer !== undefined && !own.isBlank && !peer.isBlank && peer.restoreId !== own.restoreId;
}

function hasOtherFirstMembers({ lineage: { own } }: Self, peer: PeerStatus | undefined): boolean {
  return own.firstMembers !== undefined && peer?.firstMembers !== undefined && own.firstMembers !== peer.firstMembers;
}
