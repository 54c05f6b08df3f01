/**
 * Queues outgoing messages for the next Ready (step 15 of the write path). There are two outboxes: one for messages
 * that can be sent at once, and one for those that must wait until the Ready's state is durable.
 */
import { assert, fail } from "@quorate/base";
import { type Message, MessageType, messageTypeName } from "@quorate/proto";
import type { Raft } from "./raft.ts";
import { traceSend } from "./state-trace.ts";
import { NONE } from "./types.ts";

/** Fills in the sender and term of `m`, and queues it for the next Ready. The caller must not use `m` afterwards. */
export function send(r: Raft, m: Message): void {
  if (m.from === NONE) m.from = r.id;
  if (carriesOwnTerm(m.type)) {
    // The caller sets the term of a vote message, because a pre-vote carries a future term.
    if (m.term === 0) fail(`term should be set when sending ${messageTypeName(m.type)}`);
  } else {
    if (m.term !== 0) fail(`term should not be set when sending ${messageTypeName(m.type)} (was ${m.term})`);
    // Forwarded requests carry no term, so that the leader of any term accepts them.
    if (m.type !== MessageType.MsgProp && m.type !== MessageType.MsgReadIndex) m.term = r.term;
  }
  if (leavesAfterAppend(r, m.type)) {
    r.messagesAfterAppend.push(m);
  } else {
    assert(m.to !== r.id, "message should not be self-addressed");
    r.messages.push(m);
    const { trace } = r.config;
    if (trace.active && m.type === MessageType.MsgApp && m.entries.length > 0) {
      trace.emit("raft.send", r.id, { to: m.to, term: m.term, index: m.index + m.entries.length });
    }
  }
  traceSend(r, m);
}

function carriesOwnTerm(type: MessageType): boolean {
  switch (type) {
    case MessageType.MsgVote:
    case MessageType.MsgVoteResp:
    case MessageType.MsgPreVote:
    case MessageType.MsgPreVoteResp:
      return true;
    default:
      return false;
  }
}

/**
 * Returns true for messages that must wait until this member's state is durable. Raft would be unsafe if a member could
 * send an acknowledgement or a vote and then forget it in a crash. Rejections wait too, but only to keep the responses
 * to a peer in order.
 *
 * Divergence: with async storage writes, a vote request also waits until the candidate's own vote and log are durable.
 * etcd sends the request during that write. If a crash then loses the write, the candidate can become leader twice in
 * one term. Synchronous writes need no such rule, because every message is sent after its Ready is saved.
 */
function leavesAfterAppend({ config }: Raft, type: MessageType): boolean {
  switch (type) {
    case MessageType.MsgAppResp:
    case MessageType.MsgVoteResp:
    case MessageType.MsgPreVoteResp:
      return true;
    case MessageType.MsgVote:
      return config.asyncStorageWrites && !config.unsafeEarlyVoteRequests;
    default:
      return false;
  }
}
