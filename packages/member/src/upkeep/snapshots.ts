/**
 * Decides when this member takes a raft snapshot. Such a snapshot is a small file that holds a log position, raft's
 * configuration and the membership. The keys stay in the backend, so the backend must commit up to that position before
 * the file is saved. A lagging follower does not receive this file, but a fresh copy of the backend.
 *
 *   enough entries or bytes applied -> captured -> backend committed that far -> file saved -> log compacted
 *
 * As in etcd, a snapshot is also due when the cluster version is lowered. At startup, etcd replays the version changes
 * after the last snapshot, and panics if a version is newer than its own. etcd cannot replay the entries for read
 * replicas either, so adding or removing a replica also makes a snapshot due.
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

  /**
   * Requests a snapshot at or after `index`, which must already be applied. The snapshot keeps etcd or an older Quorate
   * from replaying entries that it does not understand.
   */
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
