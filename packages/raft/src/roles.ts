/**
 * All transitions between follower, pre-candidate, candidate and leader, and the state that they reset.
 *
 *   Follower --timeout--> PreCandidate --quorum would vote--> Candidate --quorum voted--> Leader
 *      ^                       |                                 |                          |
 *      +-----------------------+--- a leader, or a higher term --+--------------------------+
 */
import { assert } from "@quorate/base";
import { newEntry } from "@quorate/proto";
import { guardPendingRemoval } from "./last-voter.ts";
import { abortLeaderTransfer, type Raft, x } from "./raft.ts";
import { ReadOnly } from "./read-only.ts";
import { appendEntry } from "./replication.ts";
import { traceState } from "./state-trace.ts";
import { MAX_TERM_OR_INDEX, NONE, type NodeId, StateType, type Term } from "./types.ts";

/** Clears everything that belongs to a term or to a role. */
function reset(r: Raft, term: Term): void {
  assert(term >= r.term, "the term never falls");
  assert(term <= 2 * MAX_TERM_OR_INDEX, "the term is within its bound");
  if (r.term !== term) {
    r.term = term;
    r.vote = NONE;
  }
  r.lead = NONE;
  r.electionElapsed = 0;
  r.heartbeatElapsed = 0;
  const { electionTick, random } = r.config;
  r.randomizedElectionTimeout = electionTick + random.below(electionTick);
  abortLeaderTransfer(r);
  r.tracker.resetVotes();
  r.tracker.resetProgress(r.id, r.log.lastIndex());
  r.pendingConfIndex = 0;
  r.uncommittedSize = 0;
  r.readOnly = new ReadOnly();
  // Divergence: etcd keeps these reads, and responds to them if the member leads again, however much later that is.
  r.pendingReadIndexMessages = [];
}

export function becomeFollower(r: Raft, term: Term, lead: NodeId): void {
  reset(r, term);
  r.lead = lead;
  r.state = StateType.Follower;
  r.logger.info(`${x(r.id)} became follower at term ${r.term}`);
  traceState(r, "BecomeFollower");
}

export function becomeCandidate(r: Raft): void {
  assert(r.state !== StateType.Leader, "invalid transition [leader -> candidate]");
  reset(r, r.term + 1);
  r.vote = r.id;
  r.state = StateType.Candidate;
  r.logger.info(`${x(r.id)} became candidate at term ${r.term}`);
  traceState(r, "BecomeCandidate");
}

/** Becomes a pre-candidate. The term and the vote stay unchanged, so that losing the pre-vote has no effect. */
export function becomePreCandidate(r: Raft): void {
  assert(r.state !== StateType.Leader, "invalid transition [leader -> pre-candidate]");
  r.tracker.resetVotes();
  r.lead = NONE;
  r.state = StateType.PreCandidate;
  r.logger.info(`${x(r.id)} became pre-candidate at term ${r.term}`);
}

/** Becomes leader and appends an empty entry. Committing it also commits all earlier entries (thesis 3.6.2). */
export function becomeLeader(r: Raft): void {
  assert(r.state !== StateType.Follower, "invalid transition [follower -> leader]");
  reset(r, r.term);
  r.lead = r.id;
  r.state = StateType.Leader;
  const self = r.tracker.progress.get(r.id);
  assert(self !== undefined, "a leader is part of its own configuration");
  // The leader has a progress record for itself too. Its own log always matches, and it always counts as active.
  self.becomeReplicate();
  self.recentActive = true;
  // The log may contain an unapplied configuration change, so a new one must wait until the whole log is applied.
  r.pendingConfIndex = r.log.lastIndex();
  guardPendingRemoval(r);
  traceState(r, "BecomeLeader");
  const appended = appendEntry(r, [newEntry()]);
  assert(appended, "empty entry was dropped");
  r.logger.info(`${x(r.id)} became leader at term ${r.term}`);
}
