/** Handles messages on a leader. Steps 10 to 13 of the write path. */
import { assert } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { admitConfChange } from "./conf-change-admission.ts";
import { sendTimeoutNow } from "./election.ts";
import { invalidMessage, proposalDropped } from "./errors.ts";
import { guardPendingRemoval, requiredLeader } from "./last-voter.ts";
import { abortLeaderTransfer, type Raft, x } from "./raft.ts";
import { handleReadIndex, handleReadIndexAck, releasePendingReadIndexMessages } from "./read-index.ts";
import { appendEntry, bcastAppend, bcastHeartbeat, maybeCommit, maybeSendAppend, sendAppend } from "./replication.ts";
import { becomeFollower } from "./roles.ts";
import { type Progress, ProgressState } from "./tracker/progress.ts";
import { type Index, NONE } from "./types.ts";

/**
 * @throws RaftError `ProposalDropped`, `TooManyReads`.
 */
export function stepLeader(r: Raft, m: Message): void {
  switch (m.type) {
    case MessageType.MsgBeat:
      bcastHeartbeat(r);
      return;
    case MessageType.MsgCheckQuorum:
      checkQuorumActive(r);
      return;
    case MessageType.MsgProp:
      handlePropose(r, m);
      return;
    case MessageType.MsgReadIndex:
      handleReadIndex(r, m);
      return;
    case MessageType.MsgForgetLeader:
      return;
    default:
      stepLeaderFromPeer(r, m);
  }
}

/** Handles the messages that concern one peer. They are ignored if the peer is not in the configuration. */
function stepLeaderFromPeer(r: Raft, m: Message): void {
  const peer = r.tracker.progress.get(m.from);
  if (peer === undefined) {
    r.logger.debug(`${x(r.id)} no progress available for ${x(m.from)}`);
    return;
  }
  switch (m.type) {
    case MessageType.MsgAppResp:
      peer.recentActive = true;
      if (m.reject) handleAppendRejected(r, peer, m);
      else handleAppendAccepted(r, peer, m);
      return;
    case MessageType.MsgHeartbeatResp:
      handleHeartbeatResp(r, peer, m);
      return;
    case MessageType.MsgSnapStatus:
      handleSnapStatus(r, peer, m);
      return;
    case MessageType.MsgUnreachable:
      // An append in flight was probably lost, so the peer would reject later appends. Send one at a time again.
      if (peer.state === ProgressState.Replicate) peer.becomeProbe();
      r.logger.debug(`${x(r.id)} failed to send message to ${x(m.from)} because it is unreachable [${peer}]`);
      return;
    case MessageType.MsgTransferLeader:
      handleTransferLeader(r, peer);
      return;
    default:
  }
}

/**
 * Steps down unless a quorum responded within the last election timeout (thesis 6.2). It then marks all peers as
 * inactive, so that they must respond again before the next check.
 */
function checkQuorumActive(r: Raft): void {
  if (!r.tracker.quorumActive()) {
    r.logger.warn(`${x(r.id)} stepped down to follower since quorum is not active`);
    becomeFollower(r, r.term, NONE);
  }
  for (const peer of r.tracker.peers) if (peer.id !== r.id) peer.recentActive = false;
}

function handlePropose(r: Raft, m: Message): void {
  assert(m.entries.length > 0, "stepped empty MsgProp");
  if (r.config.trace.active) r.config.trace.emit("raft.stepLeader", r.id, { term: r.term });
  // A leader that was removed from the configuration finishes its pending entries, but accepts no new ones.
  if (!r.tracker.progress.has(r.id)) throw proposalDropped("this leader was removed");
  if (r.leadTransferee !== NONE) {
    r.logger.debug(
      `${x(r.id)} [term ${r.term}] transfer leadership to ${x(r.leadTransferee)} is in progress; dropping proposal`,
    );
    throw proposalDropped(`leadership is moving to ${x(r.leadTransferee)}`);
  }
  const successor = requiredLeader(r, m.entries);
  if (successor !== NONE) {
    handleTransferLeader(r, r.tracker.progress.get(successor)!);
    throw proposalDropped(`${x(successor)} must lead before the only other voter is removed`);
  }
  const { pendingConfIndex } = r;
  const entries = m.entries.map((entry, i) => admitConfChange(r, entry, r.log.lastIndex() + i + 1));
  if (!appendEntry(r, entries)) {
    // The dropped entries may include a configuration change. Restore `pendingConfIndex`, or the leader would treat
    // that change as pending and refuse further changes.
    r.pendingConfIndex = pendingConfIndex;
    throw proposalDropped("too much is waiting to be applied (maxUncommittedEntriesSize)");
  }
  if (r.pendingConfIndex !== pendingConfIndex) guardPendingRemoval(r);
  bcastAppend(r);
}

/**
 * Chooses the next index to probe after a follower rejected an append. The rejection has a hint: the index and term of
 * the follower's last entry that could still match. None of the leader's entries with a higher term can match, so the
 * leader skips them all. A conflict then costs one round trip per term instead of one per entry (an extension of
 * section 5.3 of the Raft paper).
 */
function handleAppendRejected(r: Raft, peer: Progress, m: Message): void {
  r.logger.debug(
    `${x(r.id)} received MsgAppResp(rejected, hint: (index ${m.rejectHint}, term ${m.logTerm})) ` +
      `from ${x(m.from)} for index ${m.index}`,
  );
  const probe = m.logTerm > 0 ? r.log.findConflictByTerm(m.rejectHint, m.logTerm).index : m.rejectHint;
  if (!peer.maybeDecrTo(m.index, probe)) return;
  r.logger.debug(`${x(r.id)} decreased progress of ${x(m.from)} to [${peer}]`);
  if (peer.state === ProgressState.Replicate) peer.becomeProbe();
  sendAppend(r, peer);
}

function handleAppendAccepted(r: Raft, peer: Progress, m: Message): void {
  const last = r.log.lastIndex();
  if (m.index > last) throw invalidMessage(`MsgAppResp acknowledges index ${m.index} beyond the last index ${last}`);
  // An acknowledgement normally counts only if it advances `match`. In the Probe state, an acknowledgement of `match`
  // itself counts too. It shows that the logs match, so the peer can enter the Replicate state.
  const isProgress = peer.maybeUpdate(m.index) || (peer.match === m.index && peer.state === ProgressState.Probe);
  if (!isProgress) return;
  updateProgressState(r, peer, m.index);
  if (maybeCommit(r)) {
    // An entry of this term is now committed, so the reads that waited for the term's first commit can continue.
    releasePendingReadIndexMessages(r);
    bcastAppend(r);
  } else if (peer.id !== r.id && peer.canBumpCommit(r.log.committed)) {
    sendAppend(r, peer);
  }
  if (peer.id === r.id) return;
  // The acknowledgement may cover several appends in flight, so send as many new appends as flow control allows.
  while (maybeSendAppend(r, peer, false));
  if (peer.id === r.leadTransferee && peer.match === r.log.lastIndex()) {
    r.logger.info(`${x(r.id)} sent MsgTimeoutNow to ${x(peer.id)} after received MsgAppResp`);
    sendTimeoutNow(r, peer.id);
  }
}

function updateProgressState(r: Raft, peer: Progress, index: Index): void {
  if (peer.state === ProgressState.Probe) {
    peer.becomeReplicate();
  } else if (peer.state === ProgressState.Replicate) {
    peer.inflights.freeLE(index);
  } else if (peer.match + 1 >= r.log.firstIndex()) {
    // The peer was waiting for a snapshot, but its log now reaches the start of ours, so appends can resume. It does
    // not matter whether the peer restored the pending snapshot or a different snapshot.
    r.logger.debug(
      `${x(r.id)} recovered from needing snapshot, resumed sending replication messages to ${x(peer.id)} [${peer}]`,
    );
    peer.becomeProbe();
    peer.becomeReplicate();
  }
}

function handleHeartbeatResp(r: Raft, peer: Progress, m: Message): void {
  peer.recentActive = true;
  peer.msgAppFlowPaused = false;
  if (peer.match < r.log.lastIndex() || peer.state === ProgressState.Probe) sendAppend(r, peer);
  if (r.config.readOnlyOption === "safe") handleReadIndexAck(r, m);
}

/**
 * Handles the outcome of sending a snapshot. Whether it succeeded or failed, the peer goes back to the Probe state.
 * Appends stay paused until the peer acknowledges the snapshot or responds to a heartbeat.
 */
function handleSnapStatus(r: Raft, peer: Progress, m: Message): void {
  if (peer.state !== ProgressState.Snapshot) return;
  if (m.reject) peer.pendingSnapshot = 0;
  peer.becomeProbe();
  const outcome = m.reject ? "failed" : "succeeded";
  r.logger.debug(`${x(r.id)} snapshot ${outcome}, resumed sending replication messages to ${x(m.from)} [${peer}]`);
  peer.msgAppFlowPaused = true;
}

function handleTransferLeader(r: Raft, peer: Progress): void {
  if (peer.isLearner) {
    r.logger.debug(`${x(r.id)} is learner. Ignored transferring leadership`);
    return;
  }
  const target = peer.id;
  if (r.leadTransferee !== NONE) {
    if (r.leadTransferee === target) {
      r.logger.info(
        `${x(r.id)} [term ${r.term}] transfer leadership to ${x(target)} is in progress, ignores request to same node ${x(target)}`,
      );
      return;
    }
    const previous = r.leadTransferee;
    abortLeaderTransfer(r);
    r.logger.info(`${x(r.id)} [term ${r.term}] abort previous transferring leadership to ${x(previous)}`);
  }
  if (target === r.id) {
    r.logger.debug(`${x(r.id)} is already leader. Ignored transferring leadership to self`);
    return;
  }
  r.logger.info(`${x(r.id)} [term ${r.term}] starts to transfer leadership to ${x(target)}`);
  // Restart the timer, because tick.ts aborts a transfer that has not finished within one election timeout.
  r.electionElapsed = 0;
  r.leadTransferee = target;
  if (peer.match === r.log.lastIndex()) {
    sendTimeoutNow(r, target);
    r.logger.info(
      `${x(r.id)} sends MsgTimeoutNow to ${x(target)} immediately as ${x(target)} already has up-to-date log`,
    );
  } else {
    sendAppend(r, peer);
  }
}
