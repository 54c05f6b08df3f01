/** The basic types of the raft library: indexes, terms, ids, roles, entry ids and log slices. */
import type { Entry } from "@quorate/proto";

/** Position of an entry in the log; 0 is before the first entry. */
export type Index = number;
/** A numbered period that starts with an election and has at most one leader (thesis 3.3). */
export type Term = number;
/** A member's id, an unsigned 64-bit integer. */
export type NodeId = bigint;

/** The id that means no leader or no vote. etcd's `None`. */
export const NONE: NodeId = 0n;
/** Address of the local thread that appends to stable storage. etcd's `LocalAppendThread`. */
export const LOCAL_APPEND_THREAD: NodeId = 0xffff_ffff_ffff_ffffn;
/** Address of the local thread that applies committed entries. etcd's `LocalApplyThread`. */
export const LOCAL_APPLY_THREAD: NodeId = 0xffff_ffff_ffff_fffen;

/** The largest term or index accepted in a message. It is far below 2^53, so that arithmetic stays exact. */
export const MAX_TERM_OR_INDEX: number = 2 ** 51;

/** The role of a member. */
export const StateType = { Follower: 0, Candidate: 1, Leader: 2, PreCandidate: 3 } as const;
export type StateType = (typeof StateType)[keyof typeof StateType];

const STATE_NAMES = ["StateFollower", "StateCandidate", "StateLeader", "StatePreCandidate"] as const;

/** etcd's text for a role. */
export function stateTypeName(state: StateType): string {
  return STATE_NAMES[state];
}

/** The kind of a campaign. In a leadership transfer, members vote even if they recently heard from the old leader. */
export type CampaignType = "preElection" | "election" | "transfer";

/**
 * How the leader confirms a read. With `safe`, the leader asks a quorum, and the read is linearizable. With
 * `leaseBased`, a member that considers itself the leader asks no other member. As in etcd's raft, a lease-based read
 * can be stale even with perfect clocks:
 * - The target of a leadership transfer is elected without waiting for the lease to expire.
 * - A partitioned leader can take two election timeouts to step down, but the other members can elect a new leader
 *   after only one timeout.
 *
 * Clock drift and process pauses add to the risk.
 */
export type ReadOnlyOption = "safe" | "leaseBased";

/** The outcome of sending a snapshot. */
export type SnapshotStatus = "finish" | "failure";

/**
 * Identifies an entry. If two logs have an entry with the same term and index, they are identical up to that entry (log
 * matching, thesis 3.5).
 */
export type EntryId = { readonly term: Term; readonly index: Index };

/**
 * Consecutive entries, as the leader of `term` sends them.
 *
 * 1. Entries follow `prev` without gaps: entries[i].index == prev.index + 1 + i.
 * 2. Terms never decrease: prev.term <= entries[0].term <= ... <= entries[last].term <= term.
 */
export type LogSlice = { readonly term: Term; readonly prev: EntryId; readonly entries: readonly Entry[] };

/** Describes the first rule of `LogSlice` that `slice` violates; undefined if it is valid. */
export function logSliceProblem(slice: LogSlice): string | undefined {
  let { term, index } = slice.prev;
  for (const entry of slice.entries) {
    if (entry.term < term) return `term falls from ${term} to ${entry.term} at index ${entry.index}`;
    if (entry.index !== index + 1) return `index ${entry.index} follows index ${index}`;
    term = entry.term;
    index = entry.index;
  }
  return slice.term < term ? `leader term ${slice.term} is below entry term ${term}` : undefined;
}

/** The leader and this member's role. They are reported to the application, but never saved. */
export type SoftState = { readonly lead: NodeId; readonly raftState: StateType };

/** A linearizable read can be served once the applied index reaches `index`. `requestCtx` identifies the request. */
export type ReadState = { readonly index: Index; readonly requestCtx: Uint8Array };
