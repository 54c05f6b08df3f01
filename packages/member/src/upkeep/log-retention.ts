/**
 * Decides how much of the raft log to keep before the newest snapshot, and how much of the log to keep in memory. Every
 * member keeps a few entries before the snapshot, limited by count and by size. A leader keeps more entries for a
 * lagging follower that is making progress. Otherwise the leader would have to send that follower the whole backend.
 */
import type { PackedLog } from "@quorate/raftkit";

/**
 * A follower that has received a snapshot needs the log entries after it. The leader keeps those entries until the
 * follower has been inactive for this long. etcd instead keeps them for a fixed 30 s after sending the snapshot.
 */
export const KEEP_LOG_AFTER_SEND_MS = 30_000;

export type RetentionOptions = {
  /** Before its newest snapshot, every member keeps some entries for slow followers, within both of these limits. */
  readonly catchUpEntries: number;
  readonly catchUpBytes: number;
  /** How far an active follower may lag before it needs a snapshot. */
  readonly maxLagBytes: number;
  /** The most log that is kept for a follower that is recovering from a snapshot, however large the backend is. */
  readonly maxLogBytes: number;
  readonly backendBytes: () => number;
};

export type FollowerProgress = { readonly id: bigint; readonly match: number; readonly isActive: boolean };

/** A follower that needs the log after the snapshot at `index`. The deadline is infinite during the transfer. */
type Recovery = { readonly index: number; deadlineMs: number };

export class LogRetention {
  /** Once a snapshot covers this index, the entries up to it are compacted even if a follower still needs them. */
  retiredIndex = 0;
  readonly #options: RetentionOptions;
  readonly #log: PackedLog;
  readonly #recoveries = new Map<bigint, Recovery>();

  constructor(options: RetentionOptions, log: PackedLog) {
    this.#options = options;
    this.#log = log;
  }

  /** The snapshot at `index` is being sent to a follower. */
  sending(id: bigint, index: number): void {
    this.#recoveries.set(id, { index, deadlineMs: Number.POSITIVE_INFINITY });
  }

  /**
   * Notes that a snapshot transfer has ended. The log is kept even after a failure, as the snapshot may have arrived.
   */
  sent(id: bigint, nowMs: number): void {
    const recovery = this.#recoveries.get(id);
    if (recovery !== undefined) recovery.deadlineMs = nowMs + KEEP_LOG_AFTER_SEND_MS;
  }

  /**
   * Compacts the log as far as allowed.
   * @param followers empty unless this member is the leader.
   */
  compact(followers: readonly FollowerProgress[], nowMs: number): void {
    const log = this.#log;
    this.#updateRecoveries(followers, nowMs);
    const byCount = this.#snapshotIndex - this.#options.catchUpEntries;
    const index = Math.min(Math.max(byCount, this.#indexByBytes(followers)), this.#recoveryIndex(followers));
    const cut = Math.max(index, this.#ifCovered(log.reads.unreadableIndex), this.#ifCovered(this.retiredIndex));
    if (cut >= log.firstIndex()) log.compact(cut);
  }

  /** Drops applied entries from memory, except for a tail of `residentBytes` and what an active follower needs next. */
  unload(followers: readonly FollowerProgress[], applied: number, residentBytes: number): void {
    const log = this.#log;
    // The last entry stays, whatever its size.
    let index = Math.min(applied, log.indexWithin(residentBytes), log.lastIndex() - 1);
    for (const { match, isActive } of followers) {
      if (isActive && match + 1 >= log.firstResidentIndex) index = Math.min(index, match);
    }
    log.unload(index);
  }

  get #snapshotIndex(): number {
    return this.#log.snapshot().metadata.index;
  }

  /** Returns the index if the snapshot covers it, and otherwise 0. */
  #ifCovered(index: number): number {
    return index <= this.#snapshotIndex ? index : 0;
  }

  #updateRecoveries(followers: readonly FollowerProgress[], nowMs: number): void {
    for (const [id, recovery] of this.#recoveries) {
      const follower = followers.find((candidate) => candidate.id === id);
      if (follower === undefined || nowMs >= recovery.deadlineMs) this.#recoveries.delete(id);
      else if (follower.isActive && follower.match < this.#snapshotIndex) {
        recovery.deadlineMs = Math.max(recovery.deadlineMs, nowMs + KEEP_LOG_AFTER_SEND_MS);
      }
    }
  }

  #indexByBytes(followers: readonly FollowerProgress[]): number {
    const { catchUpBytes, maxLagBytes } = this.#options;
    let index = Math.min(this.#snapshotIndex, this.#log.indexWithin(catchUpBytes));
    for (const { match, isActive } of followers) {
      if (isActive && this.#canServe(match, maxLagBytes)) index = Math.min(index, match);
    }
    return index;
  }

  /**
   * Returns the index after which the log must be kept for followers that are recovering from a snapshot.
   *
   * The size limit for this part of the log grows with the backend, because more entries accumulate during a longer
   * transfer. With a fixed limit, the needed entries could be compacted during every transfer, and the follower would
   * need one snapshot after another. A limit is still needed. If the log outgrows the backend during a transfer, then
   * clients write faster than the follower can receive, and the follower cannot catch up anyway.
   */
  #recoveryIndex(followers: readonly FollowerProgress[]): number {
    const { maxLagBytes, maxLogBytes, backendBytes } = this.#options;
    let index = Number.POSITIVE_INFINITY;
    for (const { id, match } of followers) {
      const recovery = this.#recoveries.get(id);
      if (recovery === undefined) continue;
      const reached = Math.max(recovery.index, match);
      const limit = Math.min(maxLagBytes + backendBytes(), maxLogBytes);
      if (this.#canServe(reached, limit)) index = Math.min(index, reached);
    }
    return index;
  }

  /** Whether the log still has everything after `index`, within `maxBytes`. */
  #canServe(index: number, maxBytes: number): boolean {
    return index + 1 >= this.#log.firstIndex() && this.#log.bytesAfter(index) <= maxBytes;
  }
}
