/**
 * Tells which of a leader's events need no step of their own, because nothing can follow from them. They wait for the
 * next step, at the latest for the tick. That saves two of the four steps of a lone write, and two of three at rest.
 */
import { type Message, MessageType } from "@quorate/proto";
import { ProgressState, type RawNode } from "@quorate/raft";
import type { Append } from "./events.ts";

/** A leader after its last step. */
export type LeaderView = {
  readonly id: bigint;
  readonly node: Pick<RawNode, "withProgress" | "basicStatus">;
  readonly commitIndex: number;
  readonly lastIndex: number;
};

/** The leader's own sync commits nothing before another voter has acknowledged, which causes a step. */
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

/** A voter reports that it has the whole log, which is committed already, and confirms no read. */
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

/** A read replica responds to an append or a heartbeat, and raft has already handed out every entry for it. */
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
