/**
 * The state of one raft member. RawNode owns it, the functions of this package modify it in place, and it is not
 * visible outside the package.
 *
 * What to read next: step.ts receives every message, and passes it to step-leader.ts, step-follower.ts or
 * step-candidate.ts. roles.ts changes the role, election.ts elects leaders, replication.ts replicates the log, and
 * membership.ts changes the configuration.
 *
 * In this package, "thesis" is Diego Ongaro's dissertation on Raft, and "Divergence" marks a deliberate difference from
 * etcd-io/raft.
 */
import type { Logger } from "@quorate/base";
import { type HardState, type Message, newHardState } from "@quorate/proto";
import type { ResolvedConfig } from "./config.ts";
import type { RaftLog } from "./log.ts";
import type { ReadOnly } from "./read-only.ts";
import type { ProgressTracker } from "./tracker/tracker.ts";
import { type Index, NONE, type NodeId, type ReadState, type SoftState, StateType, type Term } from "./types.ts";

export type Raft = {
  readonly id: NodeId;
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  readonly log: RaftLog;
  readonly tracker: ProgressTracker;
  /**
   * The configuration that a received snapshot replaced. It is kept until the snapshot is saved and applied, because
   * the application may still be applying older configuration changes. Those changes modify `replaced` instead of
   * `tracker`.
   */
  replaced: ProgressTracker | undefined;

  /**
   * The current term, which never decreases. The member saves `term` and `vote` before it sends any message that
   * depends on them.
   */
  term: Term;
  /** The candidate that this member voted for in `term`, or NONE. */
  vote: NodeId;
  state: StateType;
  /** The leader of `term`, or NONE if it is unknown. */
  lead: NodeId;
  /** The target of a leadership transfer in progress, or NONE. Proposals are dropped during a transfer. */
  leadTransferee: NodeId;
  isLearner: boolean;

  /** Ticks since the election timer was reset; on a leader, since the last check-quorum round. */
  electionElapsed: number;
  /** Ticks since the last heartbeat; leaders only. */
  heartbeatElapsed: number;
  /**
   * The election timeout in ticks. It is random so that split votes are unlikely. The member draws a new value from
   * [electionTick, 2 * electionTick) whenever it becomes follower, candidate or leader.
   */
  randomizedElectionTimeout: number;

  /**
   * An upper bound on the index of the last configuration change in the log. The leader accepts no new change until
   * this index is applied.
   */
  pendingConfIndex: Index;
  /** An estimate of the payload bytes that this leader appended and has not applied. It limits the log's growth. */
  uncommittedSize: number;

  readOnly: ReadOnly;
  /** Read requests that wait for this leader's first commit in its term. */
  pendingReadIndexMessages: Message[];
  readStates: ReadState[];

  /** Warnings that were already logged; each is logged once. */
  readonly warned: Set<"noVoters" | "refusedSnapshot">;

  /** Messages that can be sent at once. */
  messages: Message[];
  /** Votes and acknowledgements. They are sent only after the entries and the HardState of their Ready are durable. */
  messagesAfterAppend: Message[];
};

export function softState(r: Raft): SoftState {
  return { lead: r.lead, raftState: r.state };
}

export function hardState(r: Raft): HardState {
  return newHardState({ term: r.term, vote: r.vote, commit: r.log.committed });
}

/** Returns true if this member may campaign: it is a voter and has no pending snapshot. */
export function promotable(r: Raft): boolean {
  const self = r.tracker.progress.get(r.id);
  return self !== undefined && !self.isLearner && !r.log.hasNextOrInProgressSnapshot();
}

/**
 * Returns true once the leader has committed an entry of its term. Only then is its commit index current (thesis 6.4).
 */
export function committedEntryInCurrentTerm(r: Raft): boolean {
  return r.log.termOrUndefined(r.log.committed) === r.term;
}

export function isLeader(r: Raft): boolean {
  return r.state === StateType.Leader;
}

export function abortLeaderTransfer(r: Raft): void {
  r.leadTransferee = NONE;
}

/** Formats an id for a log line, like Go's `%x`. */
export function x(id: NodeId): string {
  return id.toString(16);
}
