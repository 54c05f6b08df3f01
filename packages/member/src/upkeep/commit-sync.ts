/**
 * Decides when to sync the WAL just to make the commit index durable. Raft does not need this, because the leader sends
 * the commit index again after a restart. But a member that starts alone after a power cut has no leader, and would
 * report an older revision than it has acknowledged. Under load each append carries the commit index, so only the last
 * write of a burst costs an extra sync.
 */
import type { Append } from "../events.ts";

const DELAY_MS = 1_000;

export class CommitSync {
  /** A lower bound of the commit index in the WAL, once all appends so far are written. */
  #written: number;
  /** A lower bound of the commit index that is durable once all appends so far complete. It is at most `#written`. */
  #synced: number;
  /** When `tick` first noticed that an entry above the synced commit index was being applied. */
  #behindSinceMs: number | undefined;

  constructor(storedCommit: number) {
    this.#written = storedCommit;
    this.#synced = storedCommit;
  }

  /**
   * Records the commit index that an append will write. Call it with every append, in order.
   *
   * `hardState.commit` could be too high, because the WAL caps the commit index at the last synced entry.
   * `applyingIndex` is a safe lower bound, because raft applies only entries that are both committed and durable.
   */
  note({ hardState, mustSync }: Append, applyingIndex: number): void {
    if (hardState !== undefined) this.#written = Math.max(this.#written, applyingIndex);
    if (!mustSync || this.#synced === this.#written) return;
    this.#synced = this.#written;
    this.#behindSinceMs = undefined;
  }

  /** Returns true if the synced commit index has lagged the applied entries for `DELAY_MS`, so the WAL should sync. */
  tick(nowMs: number, applyingIndex: number): boolean {
    if (applyingIndex <= this.#synced) return false;
    this.#behindSinceMs ??= nowMs;
    return nowMs - this.#behindSinceMs >= DELAY_MS;
  }
}
