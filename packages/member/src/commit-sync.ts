/**
 * Decides when the commit index gets a sync of its own. Raft needs none, because a leader tells the index again. But a
 * member that starts alone after a power cut has no leader, and would report an older revision than it has
 * acknowledged. Under load each append carries the index, so only the last write of a burst costs this sync.
 */
import type { Append } from "./events.ts";

const DELAY_MS = 1_000;

export class CommitSync {
  /** The commit index that the log has at least, once it has written the appends so far. */
  #written: number;
  /** The same for what it has synced. It is never above `#written`. */
  #synced: number;
  /** When a tick first found an applied entry after `#synced`. */
  #behindSinceMs: number | undefined;

  constructor(storedCommit: number) {
    this.#written = storedCommit;
    this.#synced = storedCommit;
  }

  /**
   * Takes every append in order. The WAL lowers a commit index to its synced entries, so only `applyingIndex` is sure
   * to be written: raft hands out an entry to be applied once it is both committed and durable.
   */
  note({ hardState, mustSync }: Append, applyingIndex: number): void {
    if (hardState !== undefined) this.#written = Math.max(this.#written, applyingIndex);
    if (!mustSync || this.#synced === this.#written) return;
    this.#synced = this.#written;
    this.#behindSinceMs = undefined;
  }

  /** Returns true if the sync is due. */
  tick(nowMs: number, applyingIndex: number): boolean {
    if (applyingIndex <= this.#synced) return false;
    this.#behindSinceMs ??= nowMs;
    return nowMs - this.#behindSinceMs >= DELAY_MS;
  }
}
