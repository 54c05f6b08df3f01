/** Handles a snapshot that a follower receives from the leader (thesis chapter 5). */
import { type ConfState, type Message, MessageType, newMessage, type Snapshot } from "@quorate/proto";
import { restoreConfState } from "./confchange/restore.ts";
import { describeConfState } from "./describe-state.ts";
import { invalidMessage } from "./errors.ts";
import { switchToConfState } from "./membership.ts";
import { send } from "./outbox.ts";
import { type Raft, x } from "./raft.ts";
import { becomeFollower } from "./roles.ts";
import { MAX_TERM_OR_INDEX, NONE, type NodeId, StateType } from "./types.ts";

/**
 * Restores or ignores the leader's snapshot, and acknowledges the message in both cases.
 * @throws RaftError `InvalidMessage` if the snapshot is invalid.
 */
export function handleSnapshot(r: Raft, m: Message): void {
  const snapshot = m.snapshot;
  if (snapshot === undefined) throw invalidMessage("MsgSnap without a snapshot");
  const { index, term } = snapshot.metadata;
  if (term > m.term || index > MAX_TERM_OR_INDEX)
    throw invalidMessage(`MsgSnap of term ${m.term} with a snapshot of term ${term}`);
  const restored = restore(r, snapshot);
  const outcome = restored ? "restored" : "ignored";
  r.logger.info(`${x(r.id)} [commit: ${r.log.committed}] ${outcome} snapshot [index: ${index}, term: ${term}]`);
  const ack = restored ? r.log.lastIndex() : r.log.committed;
  send(r, newMessage({ type: MessageType.MsgAppResp, to: m.from, index: ack }));
}

/**
 * Replaces the log and the configuration from a snapshot. Returns false if the snapshot is not needed or not usable.
 */
export function restore(r: Raft, snapshot: Snapshot): boolean {
  const { index, term, confState } = snapshot.metadata;
  if (index <= r.log.committed) return false;
  if (r.state !== StateType.Follower) {
    // This should never happen, because only followers handle snapshots. The check protects a leader's log from a bug.
    r.logger.warn(`${x(r.id)} attempted to restore snapshot as leader; should never happen`);
    becomeFollower(r, r.term + 1, NONE);
    return false;
  }
  if (!isMember(confState, r.id)) {
    warnNotInConfState(r, confState);
    return false;
  }
  // Validate the ConfState before changing any state. If it is invalid, raft can then reject the message and keep
  // running.
  restoreConfState(r.tracker, index, confState);
  if (r.log.matchTerm({ term, index })) {
    const last = r.log.lastEntryId();
    r.logger.info(
      `${x(r.id)} [commit: ${r.log.committed}, lastindex: ${last.index}, lastterm: ${last.term}] ` +
        `fast-forwarded commit to snapshot [index: ${index}, term: ${term}]`,
    );
    r.log.commitTo(index);
    return false;
  }
  r.replaced ??= r.tracker.copy();
  r.log.restore(snapshot);
  switchToConfState(r, confState);
  const last = r.log.lastEntryId();
  r.logger.info(
    `${x(r.id)} [commit: ${r.log.committed}, lastindex: ${last.index}, lastterm: ${last.term}] ` +
      `restored snapshot [index: ${index}, term: ${term}]`,
  );
  return true;
}

/**
 * Warns that a received snapshot does not list this member. It warns only once, because the leader resends the same
 * snapshot until its application creates a newer snapshot.
 */
function warnNotInConfState(r: Raft, confState: ConfState): void {
  if (r.warned.has("refusedSnapshot")) return;
  r.warned.add("refusedSnapshot");
  r.logger.warn(
    `${x(r.id)} attempted to restore snapshot but it is not in the ConfState ${describeConfState(confState)}; ` +
      "the leader needs a snapshot with the ConfState that applyConfChange returned when this member was added",
  );
}

/**
 * Returns true if `id` is a voter or a learner. `learnersNext` needs no check, because all of its ids are also in
 * `votersOutgoing`.
 */
function isMember(confState: ConfState, id: NodeId): boolean {
  return confState.voters.includes(id) || confState.learners.includes(id) || confState.votersOutgoing.includes(id);
}
