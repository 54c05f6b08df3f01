/**
 * Updates raft after the application has applied entries or a snapshot. Raft advances the applied index. If the
 * configuration is joint and has `autoLeave` set, the leader also proposes to leave that configuration.
 */
import { hasCode, messageOf } from "@quorate/base";
import { EntryType, MessageType, newEntry, newMessage, type Snapshot } from "@quorate/proto";
import { isLeader, type Raft } from "./raft.ts";
import { stepLeader } from "./step-leader.ts";
import { describeConfig } from "./tracker/tracker.ts";
import type { Index } from "./types.ts";

/** Records that the entries up to `index` were applied. `size` is their encoded size. */
export function appliedTo(r: Raft, index: Index, size: number): void {
  const applied = Math.max(index, r.log.applied);
  r.log.appliedTo(applied, size);
  if (r.tracker.config.autoLeave && applied >= r.pendingConfIndex && isLeader(r)) leaveJointAutomatically(r);
}

/** Records that a received snapshot is durable and applied. */
export function appliedSnapshot(r: Raft, snapshot: Snapshot): void {
  const { index } = snapshot.metadata;
  r.log.stableSnapshotTo(index);
  if (!r.log.hasNextOrInProgressSnapshot()) r.replaced = undefined;
  appliedTo(r, index, 0);
}

/**
 * Proposes the empty configuration change that leaves the joint configuration.
 *
 * The proposal has no payload, so it cannot exceed the limit on uncommitted size. But a leader drops all proposals
 * during a leadership transfer. If the transfer fails, this leader tries again after it applies the next entry. If the
 * transfer succeeds, the new leader makes the proposal.
 */
function leaveJointAutomatically(r: Raft): void {
  const entry = newEntry({ type: EntryType.EntryConfChangeV2 });
  const config = describeConfig(r.tracker.config);
  try {
    stepLeader(r, newMessage({ type: MessageType.MsgProp, entries: [entry] }));
  } catch (error) {
    if (!hasCode(error, "ProposalDropped")) throw error;
    r.logger.debug(`not initiating automatic transition out of joint configuration ${config}: ${messageOf(error)}`);
    return;
  }
  r.logger.info(`initiating automatic transition out of joint configuration ${config}`);
}
