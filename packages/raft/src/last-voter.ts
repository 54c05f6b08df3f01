/**
 * Makes it safe to remove one of two voters (`Config.protectsLastVoter`).
 *
 * A change takes effect when it is applied, so the remaining voter needs the other's vote until it knows that the
 * removal is committed. The other exits as soon as it knows that. If it learns it first, or if the remaining voter
 * forgets it in a power loss, there is never a leader again. Three rules prevent that:
 *
 *  1. A leader does not append its own removal. It transfers the leadership instead.
 *  2. While the removal is pending, the leader syncs each Ready before it sends the messages, and it applies the
 *     removal only once the commit index is synced. So the leaving voter never knows more than the leader's disk.
 *  3. The remaining voter does not vote for the leaving one, unless only that one can win.
 */
import { ConfChangeType, type Entry, EntryType, type Message, MessageType, newMessage } from "@quorate/proto";
import { confChangeAsV2, confChangeOfEntry } from "./conf-change.ts";
import type { Raft } from "./raft.ts";
import { LOCAL_APPEND_THREAD, NONE, type NodeId } from "./types.ts";

/** Returns the other one of exactly two voters. It is NONE in any other cluster, and without the option. */
function otherVoter({ id, config, tracker }: Raft): NodeId {
  const { voters } = tracker.config;
  if (!config.protectsLastVoter || voters.incoming.size !== 2 || voters.isJoint()) return NONE;
  const [first, second] = voters.ids() as [NodeId, NodeId];
  if (first === id) return second;
  return second === id ? first : NONE;
}

function removes(entry: Entry, id: NodeId): boolean {
  const change = confChangeOfEntry(entry);
  const changes = change === undefined ? [] : confChangeAsV2(change).changes;
  return changes.length === 1 && changes[0]!.type === ConfChangeType.ConfChangeRemoveNode && changes[0]!.nodeId === id;
}

/** Returns the last unapplied configuration change if it removes the other voter. */
function pendingRemoval(r: Raft): Entry | undefined {
  const { log } = r;
  const other = otherVoter(r);
  if (other === NONE) return undefined;
  let last: Entry | undefined;
  log.scan(Math.max(log.applied + 1, log.firstIndex()), log.lastIndex() + 1, r.config.maxSizePerMsg, (page) => {
    last = page.findLast(({ type }) => type !== EntryType.EntryNormal) ?? last;
    return true;
  });
  return last !== undefined && removes(last, other) ? last : undefined;
}

/** Rule 1. Returns the voter that must lead before these entries are appended, or NONE. */
export function requiredLeader(r: Raft, entries: readonly Entry[]): NodeId {
  const other = otherVoter(r);
  return other !== NONE && entries.some((entry) => removes(entry, r.id)) ? other : NONE;
}

/** Rule 2. A leader calls it when it is elected, and when it has appended a configuration change. */
export function guardPendingRemoval(r: Raft): void {
  const removal = pendingRemoval(r);
  if (removal !== undefined && removal.index > r.log.committed) r.log.applyLimit = removal.index - 1;
}

export function isGuardingRemoval(r: Raft): boolean {
  return r.log.applyLimit !== Number.POSITIVE_INFINITY;
}

/** Builds the response that reports the current commit index as synced. It has no term, since it is valid in any. */
export function commitSyncedResponse({ id, log }: Raft): Message {
  return newMessage({
    type: MessageType.MsgStorageAppendResp,
    to: id,
    from: LOCAL_APPEND_THREAD,
    commit: log.committed,
  });
}

export function commitSynced({ log }: Raft, { commit }: Message): void {
  if (commit > log.applyLimit) log.applyLimit = Number.POSITIVE_INFINITY;
}

/** Rule 3, for a candidate whose log is up to date. With equal logs this member can win the election itself. */
export function isLeavingCandidate(r: Raft, { from, index, logTerm }: Message): boolean {
  const last = r.log.lastEntryId();
  return from === otherVoter(r) && index === last.index && logTerm === last.term && pendingRemoval(r) !== undefined;
}
