/** Reports a member's state. A status is a copy, so it does not change later. */
import type { Entry, HardState, Message } from "@quorate/proto";
import { hardState, isLeader, type Raft } from "./raft.ts";
import { type Progress, progressStateName } from "./tracker/progress.ts";
import type { TrackerConfig } from "./tracker/tracker.ts";
import { type Index, type NodeId, type StateType, stateTypeName } from "./types.ts";

/** The status without per-peer progress, which is expensive to copy. */
export type BasicStatus = {
  readonly id: NodeId;
  readonly hardState: HardState;
  readonly lead: NodeId;
  readonly raftState: StateType;
  readonly applied: Index;
  readonly leadTransferee: NodeId;
  /** The current configuration. etcd omits it from BasicStatus to avoid a copy, but here it is immutable and shared. */
  readonly config: TrackerConfig;
};

export type Status = BasicStatus & {
  /** Empty unless this member is the leader. */
  readonly progress: ReadonlyMap<NodeId, Progress>;
};

/** The state that `Status` omits, for tools that visualize raft. Do not modify the entries or messages. */
export type Inspection = {
  /** Ticks since the election timer was reset; on a leader, since the last check-quorum round. */
  readonly electionElapsed: number;
  /** The randomized number of ticks after which a follower or candidate campaigns. */
  readonly electionTimeout: number;
  /** Entries before this index are in a snapshot. */
  readonly firstIndex: Index;
  /** The log from `firstIndex` on, including the entries that are not stored yet. */
  readonly entries: readonly Entry[];
  /** Messages for the next Ready that may be sent at once. */
  readonly messages: readonly Message[];
  /** Messages for the next Ready that may be sent only once that Ready's state is durable. */
  readonly messagesAfterAppend: readonly Message[];
};

export function basicStatus(r: Raft): BasicStatus {
  return {
    id: r.id,
    hardState: hardState(r),
    lead: r.lead,
    raftState: r.state,
    applied: r.log.applied,
    leadTransferee: r.leadTransferee,
    config: r.tracker.config,
  };
}

export function status(r: Raft): Status {
  const progress = new Map<NodeId, Progress>();
  if (isLeader(r)) for (const peer of r.tracker.peers) progress.set(peer.id, peer.clone());
  return { ...basicStatus(r), progress };
}

export function inspect(r: Raft): Inspection {
  const firstIndex = r.log.firstIndex();
  return {
    electionElapsed: r.electionElapsed,
    electionTimeout: r.randomizedElectionTimeout,
    firstIndex,
    entries: r.log.entries(firstIndex, Number.POSITIVE_INFINITY),
    messages: r.messages.slice(),
    messagesAfterAppend: r.messagesAfterAppend.slice(),
  };
}

/** Formats a status as JSON, as etcd does. Ids are in hex, and `progress` is keyed by id. */
export function statusToJson(s: Status): string {
  const hex = (id: NodeId): string => id.toString(16);
  const progress: Record<string, object> = {};
  for (const [id, pr] of s.progress) {
    progress[hex(id)] = { match: pr.match, next: pr.next, state: progressStateName(pr.state) };
  }
  const { term, vote, commit } = s.hardState;
  return JSON.stringify({
    id: hex(s.id),
    term,
    vote: hex(vote),
    commit,
    lead: hex(s.lead),
    raftState: stateTypeName(s.raftState),
    applied: s.applied,
    progress,
    leadtransferee: hex(s.leadTransferee),
  });
}
