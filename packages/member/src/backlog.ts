/**
 * Tracks how many committed entries wait to be applied, and for how long. A burst is normal; requests are refused only
 * if the backlog persists.
 */

/** Committed entries that wait before requests are refused (etcd: maxGapBetweenApplyAndCommitIndex). */
const MAX_ENTRIES = 5_000;
/** With the PriorityRequest gate, requests that free space are refused only above this many unapplied entries. */
const MAX_URGENT_ENTRIES = 10_000;
/** How long a larger backlog is tolerated. */
const MAX_WAIT_MS = 1_000;

export class Backlog {
  #length = 0;
  /** The commit index when the previous goal was found applied, and the time of that. */
  #goal = 0;
  #goalSetMs = 0;
  #waitedMs = 0;

  /** At the start of each step. */
  observe(commitIndex: number, appliedIndex: number, nowMs: number): void {
    this.#length = commitIndex - appliedIndex;
    if (appliedIndex >= this.#goal) {
      this.#goal = commitIndex;
      this.#goalSetMs = nowMs;
    }
    this.#waitedMs = nowMs - this.#goalSetMs;
  }

  /** Whether new requests should be refused. */
  isTooLong(isUrgent: boolean): boolean {
    return this.#waitedMs > MAX_WAIT_MS && this.#length > (isUrgent ? MAX_URGENT_ENTRIES : MAX_ENTRIES);
  }
}
