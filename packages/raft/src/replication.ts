/**
 * Log replication (thesis 3.5). The leader appends proposals, sends appends, snapshots and heartbeats, and advances the
 * commit index. The follower handles appends and heartbeats. Flow control is in tracker/progress.ts.
 */
import { assert, hasCode } from "@quorate/base";
import { type Entry, type Message, MessageType, newMessage } from "@quorate/proto";
import { payloadsSize } from "./entries.ts";
import { invalidMessage } from "./errors.ts";
import { send } from "./outbox.ts";
import { type Raft, x } from "./raft.ts";
import { traceReplicate, traceState } from "./state-trace.ts";
import { type Progress, ProgressState } from "./tracker/progress.ts";
import { type LogSlice, logSliceProblem, type NodeId } from "./types.ts";

/**
 * Appends entries to the leader's log with the current term. The leader sends itself an acknowledgement, just as a
 * follower would send one. That acknowledgement is delivered once the entries are durable. If the entries would exceed
 * the limit on uncommitted size, the function appends nothing and returns false.
 */
export function appendEntry(r: Raft, entries: readonly Entry[]): boolean {
  if (!increaseUncommittedSize(r, entries)) {
    r.logger.warn(
      `${x(r.id)} appending new entries to log would exceed uncommitted entry size limit; dropping proposal`,
    );
    return false;
  }
  let index = r.log.lastIndex();
  for (const entry of entries) {
    entry.term = r.term;
    entry.index = ++index;
  }
  traceReplicate(r, entries);
  r.log.append(entries);
  if (r.config.trace.active) r.config.trace.emit("raft.appendEntry", r.id, { term: r.term, index });
  send(r, newMessage({ type: MessageType.MsgAppResp, to: r.id, index }));
  return true;
}

/**
 * Adds the entries' payload bytes to `r.uncommittedSize`, or returns false if that would exceed the configured limit.
 * Empty entries always fit. If nothing is uncommitted, any size fits, because otherwise an entry above the limit could
 * never be proposed.
 */
function increaseUncommittedSize(r: Raft, entries: readonly Entry[]): boolean {
  const size = payloadsSize(entries);
  const sum = r.uncommittedSize + size;
  if (r.uncommittedSize > 0 && size > 0 && sum > r.config.maxUncommittedEntriesSize) return false;
  r.uncommittedSize = sum;
  return true;
}

/**
 * Subtracts applied entries from the uncommitted size. The result is clamped at 0, because the entries of earlier
 * leaders are applied too, but were never counted.
 */
export function reduceUncommittedSize(r: Raft, size: number): void {
  r.uncommittedSize = Math.max(0, r.uncommittedSize - size);
}

/** Sends each peer its next entries, or an empty append that carries the commit index. */
export function bcastAppend(r: Raft): void {
  if (r.config.trace.active) {
    r.config.trace.emit("raft.bcastAppend", r.id, { term: r.term, index: r.log.lastIndex() });
  }
  for (const peer of r.tracker.peers) if (peer.id !== r.id) sendAppend(r, peer);
}

/** Sends each peer as many of its missing entries as flow control allows. */
export function bcastMissingEntries(r: Raft): void {
  for (const peer of r.tracker.peers) if (peer.id !== r.id) while (maybeSendAppend(r, peer, false));
}

/** Sends one append to `peer`, even an empty one. */
export function sendAppend(r: Raft, peer: Progress): void {
  maybeSendAppend(r, peer, true);
}

/**
 * Sends one append to `peer`, unless flow control has paused appends to it. If the entries that the peer needs are
 * compacted, sends a snapshot instead. An append without entries is sent only if `sendIfEmpty` is set. Returns whether
 * a message was sent.
 */
export function maybeSendAppend(r: Raft, peer: Progress, sendIfEmpty: boolean): boolean {
  if (peer.isPaused()) return false;
  const prevIndex = peer.next - 1;
  const prevTerm = r.log.termOrUndefined(prevIndex);
  if (prevTerm === undefined) return maybeSendSnapshot(r, peer);
  const found = entriesFor(r, peer);
  if (found === "Compacted") return maybeSendSnapshot(r, peer);
  if (found === "LogTemporarilyUnavailable") return false;
  const entries = found === "TooLargeToProbe" ? [] : found;
  if (found === "TooLargeToProbe") peer.msgAppFlowPaused = true;
  else if (entries.length === 0 && !sendIfEmpty) return false;
  const { committed } = r.log;
  const { trace } = r.config;
  if (trace.active && entries.length > 0) {
    trace.emit("raft.sendAppend", r.id, { to: peer.id, term: r.term, index: prevIndex + entries.length });
  }
  send(
    r,
    newMessage({
      type: MessageType.MsgApp,
      to: peer.id,
      index: prevIndex,
      logTerm: prevTerm,
      entries,
      commit: committed,
    }),
  );
  peer.sentEntries(entries.length, payloadsSize(entries));
  peer.sentCommit = committed;
  return true;
}

/**
 * Returns the next entries for `peer`, or the reason why they cannot be sent. If the peer's in-flight window is full,
 * returns no entries. The caller can then send an empty append, whose response shows what the peer has received.
 */
function entriesFor(r: Raft, peer: Progress): Entry[] | "Compacted" | "LogTemporarilyUnavailable" | "TooLargeToProbe" {
  if (peer.state === ProgressState.Replicate && peer.inflights.full()) return [];
  const { maxSizePerMsg, maxProbeBytes } = r.config;
  try {
    if (peer.state === ProgressState.Replicate) return r.log.entries(peer.next, maxSizePerMsg);
    const entries = r.log.entries(peer.next, Math.min(maxSizePerMsg, maxProbeBytes));
    return payloadsSize(entries) > maxProbeBytes ? "TooLargeToProbe" : entries;
  } catch (error) {
    if (hasCode(error, "Compacted")) return "Compacted";
    if (hasCode(error, "LogTemporarilyUnavailable")) return "LogTemporarilyUnavailable";
    throw error;
  }
}

function maybeSendSnapshot(r: Raft, peer: Progress): boolean {
  if (!peer.recentActive) {
    r.logger.debug(`ignore sending snapshot to ${x(peer.id)} since it is not recently active`);
    return false;
  }
  const snapshot = availableSnapshot(r, peer.id);
  if (snapshot === undefined) return false;
  const { index, term } = snapshot.metadata;
  assert(index !== 0, "need non-empty snapshot");
  r.logger.debug(
    `${x(r.id)} [firstindex: ${r.log.firstIndex()}, commit: ${r.log.committed}] sent snapshot[index: ${index}, term: ${term}] ` +
      `to ${x(peer.id)} [${peer}]`,
  );
  peer.becomeSnapshot(index);
  r.logger.debug(`${x(r.id)} paused sending replication messages to ${x(peer.id)} [${peer}]`);
  send(r, newMessage({ type: MessageType.MsgSnap, to: peer.id, snapshot }));
  return true;
}

function availableSnapshot(r: Raft, to: NodeId): ReturnType<Raft["log"]["snapshot"]> | undefined {
  try {
    return r.log.snapshot();
  } catch (error) {
    if (!hasCode(error, "SnapshotTemporarilyUnavailable")) throw error;
    r.logger.debug(`${x(r.id)} failed to send snapshot to ${x(to)} because snapshot is temporarily unavailable`);
    return undefined;
  }
}

/**
 * Sends every peer a heartbeat. If reads are pending, the heartbeat carries a context. The peers echo the context to
 * confirm those reads.
 */
export function bcastHeartbeat(r: Raft): void {
  const context = r.readOnly.heartbeatContext();
  for (const peer of r.tracker.peers) if (peer.id !== r.id) sendHeartbeat(r, peer, context);
}

/**
 * Sends a heartbeat. Its commit index is capped at `peer.match`, because after that index the peer's entries may be
 * missing or may conflict with the leader's.
 */
function sendHeartbeat(r: Raft, peer: Progress, context: Uint8Array | undefined): void {
  const commit = Math.min(peer.match, r.log.committed);
  send(r, newMessage({ type: MessageType.MsgHeartbeat, to: peer.id, commit, context }));
  peer.sentCommit = commit;
}

/** Advances the commit index to the highest entry of this term that a quorum has stored (thesis 3.6.2). */
export function maybeCommit(r: Raft): boolean {
  const advanced = r.log.maybeCommit({ term: r.term, index: r.tracker.committed() });
  traceState(r, "Commit");
  if (advanced && r.config.trace.active) {
    r.config.trace.emit("raft.maybeCommit", r.id, { term: r.term, index: r.log.committed });
  }
  return advanced;
}

/** Follower: appends the leader's entries and acknowledges them, or rejects them if the logs do not match. */
export function handleAppendEntries(r: Raft, m: Message): void {
  const slice: LogSlice = { term: m.term, prev: { term: m.logTerm, index: m.index }, entries: m.entries };
  const problem = logSliceProblem(slice);
  if (problem !== undefined) throw invalidMessage(`MsgApp ${problem}`);
  if (m.index < r.log.committed) {
    send(r, newMessage({ type: MessageType.MsgAppResp, to: m.from, index: r.log.committed }));
    return;
  }
  const lastNew = r.log.maybeAppend(slice, m.commit);
  if (lastNew !== undefined) {
    const { trace } = r.config;
    if (trace.active && m.entries.length > 0)
      trace.emit("raft.handleAppendEntries", r.id, { term: r.term, index: lastNew });
    send(r, newMessage({ type: MessageType.MsgAppResp, to: m.from, index: lastNew }));
    return;
  }
  rejectAppend(r, m);
}

/**
 * Rejects an append. The response has a hint, so that the leader need not back up one entry at a time. The hint is the
 * last index at which the two logs can match, given that the leader has term `m.logTerm` at `m.index` (section 5.3 of
 * the Raft paper, and etcd's findConflictByTerm).
 */
function rejectAppend(r: Raft, m: Message): void {
  r.logger.debug(
    `${x(r.id)} [logterm: ${r.log.termOrUndefined(m.index) ?? 0}, index: ${m.index}] rejected MsgApp ` +
      `[logterm: ${m.logTerm}, index: ${m.index}] from ${x(m.from)}`,
  );
  const hint = r.log.findConflictByTerm(Math.min(m.index, r.log.lastIndex()), m.logTerm);
  send(
    r,
    newMessage({
      type: MessageType.MsgAppResp,
      to: m.from,
      index: m.index,
      reject: true,
      rejectHint: hint.index,
      logTerm: hint.term,
    }),
  );
}

/** Handles a heartbeat on a follower. The response echoes the context, which the leader uses to confirm reads. */
export function handleHeartbeat(r: Raft, m: Message): void {
  r.log.commitTo(m.commit);
  send(r, newMessage({ type: MessageType.MsgHeartbeatResp, to: m.from, context: m.context }));
}
