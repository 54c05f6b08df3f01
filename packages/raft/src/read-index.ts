/**
 * Linearizable reads by read index (thesis 6.4). The leader records its commit index and confirms with a quorum that it
 * is still the leader. The read can be served once that index is applied.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type Message, MessageType, newMessage } from "@quorate/proto";
import { send } from "./outbox.ts";
import { committedEntryInCurrentTerm, type Raft, x } from "./raft.ts";
import { MAX_PENDING_READS, tooManyReads } from "./read-only.ts";
import { bcastHeartbeat } from "./replication.ts";
import { type Index, NONE } from "./types.ts";

/**
 * Leader: handles a local or forwarded read request.
 * @throws RaftError `TooManyReads`.
 */
export function handleReadIndex(r: Raft, m: Message): void {
  // A new leader does not know the true commit index until it commits an entry of its own term, so the read must wait.
  // Divergence: etcd skips this wait if there is only one voter. But even a single voter's commit index can be too low.
  // A crash may have lost the unsynced index, or another member may have been the previous leader.
  if (!committedEntryInCurrentTerm(r)) {
    if (r.pendingReadIndexMessages.length >= MAX_PENDING_READS) throw tooManyReads();
    r.pendingReadIndexMessages.push(m);
    return;
  }
  confirm(r, m);
}

/** Leader: resumes the reads that waited for the first commit in its term. */
export function releasePendingReadIndexMessages(r: Raft): void {
  if (r.pendingReadIndexMessages.length === 0) return;
  if (!committedEntryInCurrentTerm(r)) {
    r.logger.error("pending MsgReadIndex should be released only after first commit in current term");
    return;
  }
  const waiting = r.pendingReadIndexMessages;
  r.pendingReadIndexMessages = [];
  for (const m of waiting) confirm(r, m);
}

/** Leader: records a heartbeat response, and responds to the reads that a quorum has now confirmed. */
export function handleReadIndexAck(r: Raft, m: Message): void {
  r.readOnly.receiveAck(m.from, m.context);
  for (const { request, index } of r.readOnly.maybeAdvance(r.tracker.config.voters)) respond(r, request, index);
}

/** Follower: handles the leader's response to a forwarded read request. */
export function handleReadIndexResp(r: Raft, m: Message): void {
  const only = m.entries[0];
  if (only === undefined || m.entries.length !== 1) {
    r.logger.error(
      `${x(r.id)} invalid format of MsgReadIndexResp from ${x(m.from)}, entries count: ${m.entries.length}`,
    );
    return;
  }
  r.readStates.push({ index: m.index, requestCtx: only.data ?? EMPTY_BYTES });
}

function confirm(r: Raft, m: Message): void {
  if (r.config.readOnlyOption === "leaseBased" || isOnlyVoter(r)) {
    respond(r, m, r.log.committed);
    return;
  }
  r.readOnly.add(m, r.log.committed);
  // A quorum must confirm the read. The leader confirms it now, and the followers in their heartbeat responses.
  r.readOnly.receiveAck(r.id, r.readOnly.heartbeatContext());
  bcastHeartbeat(r);
}

/**
 * Returns true if no other member can be leader. Divergence: etcd does not check that the single voter is this member.
 * The check is needed because a removed or demoted leader keeps leading, and cannot know whether the remaining voter
 * has elected itself.
 */
function isOnlyVoter(r: Raft): boolean {
  return r.tracker.isSingleton() && r.tracker.config.voters.has(r.id);
}

function respond(r: Raft, request: Message, index: Index): void {
  if (request.from === NONE || request.from === r.id) {
    r.readStates.push({ index, requestCtx: request.entries[0]?.data ?? EMPTY_BYTES });
    return;
  }
  send(r, newMessage({ type: MessageType.MsgReadIndexResp, to: request.from, index, entries: request.entries }));
}
