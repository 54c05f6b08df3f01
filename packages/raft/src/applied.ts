/**
 * Reacts to the application having applied entries or a snapshot: advances the applied index, and leaves a joint
 * configuration that has `autoLeave` set.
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
 * Proposes the empty configuration change that leaves the joint configuration. The proposal has no payload, so the
 * limit on uncommitted size never drops it. A leadership transfer can drop it. In that case this leader proposes it
 * again after applying the next entry, or the next leader proposes it.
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
