/**
 * Tracks how many committed entries wait to be applied, and for how long. A burst is normal; requests are refused only
 * if the backlog persists.
 */

/** Requests are refused above this many committed but unapplied entries (etcd: maxGapBetweenApplyAndCommitIndex). */
const MAX_ENTRIES = 5_000;
/** With the PriorityRequest gate, requests that free space are refused only above this many unapplied entries. */
const MAX_URGENT_ENTRIES = 10_000;
/** Requests are refused only once a committed entry has waited this long to be applied. */
const MAX_WAIT_MS = 1_000;

export class Backlog {
  #length = 0;
  /**
   * A sample of the commit index, taken at `#goalSetMs`. The age of the sample shows how long entries wait to be
   * applied. A new sample is taken when the applied index reaches this index.
   */
  #goal = 0;
  #goalSetMs = 0;
  #waitedMs = 0;

  /** Updates the length and the age of the backlog. Called at the start of each step. */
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
