/**
 * Recognizes events that a leader need not handle at once, because they have no effect by themselves. Such an event
 * stays queued until another event triggers a `Member.step`. That happens at the next tick at the latest. As a result,
 * a single write takes two steps instead of four, and an idle leader runs a third as many steps.
 */
import { type Message, MessageType } from "@quorate/proto";
import { ProgressState, type RawNode } from "@quorate/raft";
import type { Append } from "./events.ts";

/** The leader's state after its last step. */
export type LeaderView = {
  readonly id: bigint;
  readonly node: Pick<RawNode, "withProgress" | "basicStatus">;
  readonly commitIndex: number;
  readonly lastIndex: number;
};

/**
 * Returns true if the leader can postpone handling the completion of its own WAL write. That is the case while no other
 * voter has acknowledged the entries. The entries cannot commit until an acknowledgement arrives, and the
 * acknowledgement will trigger a step.
 */
export function mayAppendWait({ id, node }: LeaderView, { entries, responses }: Append): boolean {
  const first = entries[0]?.index;
  if (first === undefined || responses.some(({ to }) => to !== id)) return false;
  let [voters, acks] = [0, 0];
  node.withProgress((peer, { isLearner, match }) => {
    if (peer === id || isLearner) return;
    voters++;
    if (match >= first) acks++;
  });
  return voters > 0 && acks === 0;
}

/**
 * Returns true if the leader can postpone handling a voter's response. Three conditions must hold: the whole log is
 * already committed, the voter has the whole log, and the response does not confirm a linearizable read.
 */
export function mayMessageWait({ node, commitIndex, lastIndex }: LeaderView, m: Message): boolean {
  const isAck = m.type === MessageType.MsgAppResp && !m.reject && m.index === lastIndex;
  const isHeartbeat = m.type === MessageType.MsgHeartbeatResp && (m.context?.length ?? 0) === 0;
  if (commitIndex !== lastIndex || !(isAck || isHeartbeat)) return false;
  const { hardState, leadTransferee } = node.basicStatus();
  if (m.term !== hardState.term || m.from === leadTransferee) return false;
  let isCurrent = false;
  node.withProgress((peer, { isLearner, state, match, sentCommit }) => {
    if (peer !== m.from || isLearner || state !== ProgressState.Replicate) return;
    isCurrent = isAck ? sentCommit === commitIndex : match === lastIndex;
  });
  return isCurrent;
}

/**
 * Returns true if the leader can put off handling a read replica's response to an append or a heartbeat. It can if raft
 * has no more entries to send to that replica.
 */
export function mayReplicaWait({ node, lastIndex }: LeaderView, m: Message): boolean {
  const isResponse = m.type === MessageType.MsgHeartbeatResp || (m.type === MessageType.MsgAppResp && !m.reject);
  if (!isResponse || m.term !== node.basicStatus().hardState.term) return false;
  let isServed = false;
  node.withProgress((peer, progress) => {
    if (peer !== m.from || progress.state !== ProgressState.Replicate) return;
    isServed = progress.next > lastIndex && !progress.isPaused();
  });
  return isServed;
}
