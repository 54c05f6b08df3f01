/**
 * Makes it safe to remove one of two voters (`Config.protectsLastVoter`).
 *
 * A configuration change takes effect when it is applied. So until the remaining voter knows that the removal is
 * committed, it needs the leaving voter's vote to win an election. But the leaving voter exits as soon as it learns of
 * the commit. The cluster can be left without a leader forever if the leaving voter learns of the commit first, or if
 * the remaining voter loses its commit index in a power loss. Three rules prevent that:
 * 1. A leader does not append its own removal. It transfers the leadership instead.
 * 2. While the removal is pending, the leader syncs each Ready before it sends the messages, and it applies the removal
 *    only once the commit index is synced. So the leaving voter never receives a commit index that is not on the
 *    leader's disk.
 * 3. The remaining voter votes for the leaving voter only if the leaving voter's log is more up to date than its own.
 *    In that case the remaining voter could not win the election itself.
 */
import { ConfChangeType, type Entry, EntryType, type Message, MessageType, newMessage } from "@quorate/proto";
import { confChangeAsV2, confChangeOfEntry } from "./conf-change.ts";
import type { Raft } from "./raft.ts";
import { LOCAL_APPEND_THREAD, NONE, type NodeId } from "./types.ts";

/**
 * If this member is one of exactly two voters and `protectsLastVoter` is set, returns the id of the other voter.
 * Otherwise returns NONE.
 */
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

/** In a cluster of two voters, returns the last unapplied configuration change if it removes the other voter. */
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

/**
 * With only two voters, a leader must not append its own removal (rule 1 above). If `entries` remove this member,
 * returns the other voter, which must become leader first. Otherwise returns NONE.
 */
export function requiredLeader(r: Raft, entries: readonly Entry[]): NodeId {
  const other = otherVoter(r);
  return other !== NONE && entries.some((entry) => removes(entry, r.id)) ? other : NONE;
}

/**
 * Delays the removal of the other voter until a commit index that covers the removal is on disk (rule 2 above). If the
 * log has an uncommitted removal, this function sets `applyLimit` to the index before that entry. A leader calls the
 * function when it is elected, and after it appends a configuration change.
 */
export function guardPendingRemoval(r: Raft): void {
  const removal = pendingRemoval(r);
  if (removal !== undefined && removal.index > r.log.committed) r.log.applyLimit = removal.index - 1;
}

export function isGuardingRemoval(r: Raft): boolean {
  return r.log.applyLimit !== Number.POSITIVE_INFINITY;
}

/**
 * Builds the storage response that tells raft that the current commit index is on disk. The response carries no term,
 * because it stays valid when the term changes.
 */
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

/**
 * Returns true if the candidate is being removed and has the same last entry as this member. This member then withholds
 * its vote (rule 3 above), because it can win the election itself.
 */
export function isLeavingCandidate(r: Raft, { from, index, logTerm }: Message): boolean {
  const last = r.log.lastEntryId();
  return from === otherVoter(r) && index === last.index && logTerm === last.term && pendingRemoval(r) !== undefined;
}
