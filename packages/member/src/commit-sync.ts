/**
 * Decides when to sync the WAL just to make the commit index durable. Raft does not need this, because the leader sends
 * the commit index again after a restart. But a member that starts alone after a power cut has no leader, and would
 * report an older revision than it has acknowledged. Under load each append carries the commit index, so only the last
 * write of a burst costs an extra sync.
 */
import type { Append } from "./events.ts";

const DELAY_MS = 1_000;

export class CommitSync {
  /** A lower bound of the commit index in the WAL, once all appends so far are written. */
  #written: number;
  /** Like `#written`, but counts only what the appends so far also sync. It is never above `#written`. */
  #synced: number;
  /** When `tick` first noticed that an entry above the synced commit index was being applied. */
  #behindSinceMs: number | undefined;

  constructor(storedCommit: number) {
    this.#written = storedCommit;
    this.#synced = storedCommit;
  }

  /**
   * Must be called with every append, in order. The WAL caps the commit index that it writes at its last synced entry,
   * so it may write less than `hardState.commit`. It writes at least `applyingIndex`, because raft only lets an entry
   * be applied once the entry is both committed and durable.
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
