/**
 * The entry point for all messages. `step` compares terms, handles the messages that all roles treat alike, and passes
 * the rest to the function of the current role. Steps 8 and 9 of the write path.
 */
import { unreachable } from "@quorate/base";
import { type Message, MessageType, messageTypeName, newMessage } from "@quorate/proto";
import { appliedSnapshot, appliedTo } from "./applied.ts";
import { handleVoteRequest, hup, inLease, rejectVote } from "./election.ts";
import { entriesSize, payloadsSize } from "./entries.ts";
import { commitSynced } from "./last-voter.ts";
import { send } from "./outbox.ts";
import { type Raft, x } from "./raft.ts";
import { reduceUncommittedSize } from "./replication.ts";
import { becomeFollower } from "./roles.ts";
import { traceReceive } from "./state-trace.ts";
import { stepCandidate } from "./step-candidate.ts";
import { stepFollower } from "./step-follower.ts";
import { stepLeader } from "./step-leader.ts";
import { NONE, StateType } from "./types.ts";

/**
 * Processes one message synchronously. Any resulting entries and outgoing messages appear in the next Ready.
 * @throws RaftError if the message is rejected. A higher term in it may still have made this member a follower.
 */
export function step(r: Raft, m: Message): void {
  traceReceive(r, m);
  if (r.config.trace.active) traceStep(r, m, "raft.step");
  if (!checkTerm(r, m)) return;
  switch (m.type) {
    case MessageType.MsgHup:
      hup(r, r.config.preVote ? "preElection" : "election");
      return;
    case MessageType.MsgStorageAppendResp:
      handleStorageAppendResp(r, m);
      return;
    case MessageType.MsgStorageApplyResp:
      handleStorageApplyResp(r, m);
      return;
    case MessageType.MsgVote:
    case MessageType.MsgPreVote:
      handleVoteRequest(r, m);
      return;
    default:
      if (r.config.trace.active) traceStep(r, m, "raft.stepByRole");
      stepByRole(r, m);
  }
}

function stepByRole(r: Raft, m: Message): void {
  switch (r.state) {
    case StateType.Leader:
      stepLeader(r, m);
      return;
    case StateType.Follower:
      stepFollower(r, m);
      return;
    case StateType.Candidate:
    case StateType.PreCandidate:
      stepCandidate(r, m);
      return;
    default:
      unreachable(r.state);
  }
}

/**
 * Compares the message's term with this member's term. A higher term normally makes this member a follower (thesis
 * 3.3). Returns false if the message needs no further handling. That is the case for a stale message, and for a vote
 * request that arrives while this member still hears from a leader.
 */
function checkTerm(r: Raft, m: Message): boolean {
  // Local messages and forwarded requests have term 0.
  if (m.term === 0 || m.term === r.term) return true;
  if (m.term < r.term) {
    handleLowerTerm(r, m);
    return false;
  }
  const isVote = m.type === MessageType.MsgVote || m.type === MessageType.MsgPreVote;
  if (isVote && inLease(r, m)) return false;
  if (keepsTerm(m)) return true;
  r.logger.info(
    `${x(r.id)} [term: ${r.term}] received a ${messageTypeName(m.type)} message with higher term from ${x(m.from)} [term: ${m.term}]`,
  );
  becomeFollower(r, m.term, isFromLeader(m) ? m.from : NONE);
  return true;
}

/**
 * Returns true if the message's higher term must not raise ours. A pre-vote request and a granted pre-vote carry the
 * term of an election that has not started. A rejected pre-vote carries the sender's actual term, so it does raise
 * ours.
 */
function keepsTerm(m: Message): boolean {
  return m.type === MessageType.MsgPreVote || (m.type === MessageType.MsgPreVoteResp && !m.reject);
}

/** Returns true for the message types that only a leader sends. */
function isFromLeader(m: Message): boolean {
  return m.type === MessageType.MsgApp || m.type === MessageType.MsgHeartbeat || m.type === MessageType.MsgSnap;
}

function handleLowerTerm(r: Raft, m: Message): void {
  const { checkQuorum, preVote } = r.config;
  if ((checkQuorum || preVote) && (m.type === MessageType.MsgApp || m.type === MessageType.MsgHeartbeat)) {
    // The sender is a leader with a lower term, so this member cannot follow it. Check-quorum or pre-vote also keeps
    // this member from forcing an election, so the member would stay cut off. Respond with our higher term to make the
    // leader step down. This member can then rejoin after the next election (thesis 4.2.3).
    send(r, newMessage({ type: MessageType.MsgAppResp, to: m.from }));
  } else if (m.type === MessageType.MsgPreVote) {
    rejectVote(r, m);
  } else if (m.type === MessageType.MsgStorageAppendResp) {
    // This write began in an older term. Its entries may have been overwritten since then, so do not mark them as
    // durable. Its snapshot is still valid, because a snapshot holds only committed state.
    if (m.index !== 0) {
      r.logger.info(
        `${x(r.id)} [term: ${r.term}] ignored entry appends from a ${messageTypeName(m.type)} message with lower term [term: ${m.term}]`,
      );
    }
    if (m.snapshot !== undefined) appliedSnapshot(r, m.snapshot);
  } else {
    r.logger.info(
      `${x(r.id)} [term: ${r.term}] ignored a ${messageTypeName(m.type)} message with lower term from ${x(m.from)} [term: ${m.term}]`,
    );
  }
}

/** Handles the storage's report that entries, a snapshot or a commit index are now durable. */
function handleStorageAppendResp(r: Raft, m: Message): void {
  if (m.index !== 0) r.log.stableTo({ term: m.logTerm, index: m.index });
  commitSynced(r, m);
  if (m.snapshot !== undefined) appliedSnapshot(r, m.snapshot);
}

/** Handles the application's report that it has applied entries. */
function handleStorageApplyResp(r: Raft, m: Message): void {
  const last = m.entries[m.entries.length - 1];
  if (last === undefined) return;
  appliedTo(r, last.index, entriesSize(m.entries));
  reduceUncommittedSize(r, payloadsSize(m.entries));
}

function traceStep(r: Raft, m: Message, point: string): void {
  const last = m.entries[m.entries.length - 1];
  if (last === undefined || (m.type !== MessageType.MsgProp && m.type !== MessageType.MsgApp)) return;
  // A proposal has no index yet.
  const position = m.type === MessageType.MsgApp ? { index: last.index } : {};
  r.config.trace.emit(point, r.id, { term: r.term, ...position, note: messageTypeName(m.type) });
}
