/**
 * When this member makes a raft snapshot. A snapshot here is a small file: position, configuration and membership. The
 * keys are in the backend, which must have committed up to that position first; what a lagging follower gets is an
 * image of the backend as of the moment of sending.
 *
 *   enough entries or bytes applied -> captured -> backend committed that far -> file saved -> log compacted
 *
 * A snapshot is also due when the cluster version falls, as in etcd. At its start etcd replays the versions that follow
 * the last snapshot, and panics at one that is newer than itself. For the same reason a snapshot is due when a read
 * replica is added or removed.
 */
import { type AppliedPosition, assert } from "@quorate/base";
import { type ConfState, newSnapshot, newSnapshotMetadata, type Snapshot, type SnapshotMetadata } from "@quorate/proto";

export type SnapshotPolicyOptions = {
  /** Applied entries between two snapshots. */
  readonly snapshotCount: number;
  /** A snapshot is also due after this many bytes of applied entries. This bounds the WAL that a restart replays. */
  readonly snapshotBytes: number;
};

export class SnapshotPolicy {
  readonly #options: SnapshotPolicyOptions;
  #lastIndex: number;
  #captured: Snapshot | undefined;
  #isSaving = false;
  #requiredIndex = 0;

  /** @param lastIndex the index of the newest snapshot on disk, or 0 if there is no snapshot. */
  constructor(options: SnapshotPolicyOptions, lastIndex: number) {
    this.#options = options;
    this.#lastIndex = lastIndex;
  }

  /** Requires a snapshot that covers the applied `index`, so that an older program does not replay the log up to it. */
  require(index: number): void {
    this.#requiredIndex = Math.max(this.#requiredIndex, index);
  }

  /** True if `require` has asked for a snapshot that is neither saved nor being saved. */
  get lacksRequired(): boolean {
    return this.#requiredIndex > this.#lastIndex;
  }

  /** Returns true if a snapshot is due at the applied `index`. `bytes` is the log's size since the last snapshot. */
  isDue(index: number, bytes: number): boolean {
    if (this.#captured !== undefined || this.#isSaving) return false;
    if (this.lacksRequired) return true;
    const count = index - this.#lastIndex;
    return count >= this.#options.snapshotCount || (count > 0 && bytes >= this.#options.snapshotBytes);
  }

  /** Creates the snapshot at `applied`. It is saved once the backend has committed up to that index. */
  capture(applied: AppliedPosition, confState: ConfState, data: Uint8Array): void {
    assert(applied.index > this.#lastIndex, "snapshots go forward");
    this.#captured = newSnapshot({ data, metadata: newSnapshotMetadata({ ...applied, confState }) });
  }

  /** Returns the snapshot from `capture`, once the backend has committed up to its index. The caller must save it. */
  takeSavable(committed: AppliedPosition): Snapshot | undefined {
    const captured = this.#captured;
    if (captured === undefined || committed.index < captured.metadata.index) return undefined;
    this.#captured = undefined;
    this.#isSaving = true;
    this.#lastIndex = captured.metadata.index;
    return captured;
  }

  saved({ index }: SnapshotMetadata): void {
    this.#isSaving = false;
    this.#lastIndex = Math.max(this.#lastIndex, index);
  }

  /** Notes a snapshot from the leader, and drops this member's own unsaved snapshot, which is older. */
  received(index: number): void {
    this.#captured = undefined;
    this.#lastIndex = Math.max(this.#lastIndex, index);
  }
}
