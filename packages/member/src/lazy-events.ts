/**
 * Recognizes the events on a leader that cannot have any effect by themselves, and so need not trigger a step. They
 * stay queued until another event triggers a step, at the latest the next tick. That saves two of the four steps of a
 * single write, and two of three steps in an idle cluster.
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
 * Returns true if the leader can put off handling the completion of its own WAL write. It can if no other voter has
 * acknowledged the entries: nothing commits before such an acknowledgement, whose arrival triggers `Member.step`.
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
 * Returns true if the leader can put off handling a voter's response. It can if the response confirms no read, and only
 * reports that the voter has the whole log, which is already committed.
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
