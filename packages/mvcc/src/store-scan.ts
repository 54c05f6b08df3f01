/**
 * Reads all rows of a store in the background: once after it is opened, and then once a day, because nothing else reads
 * old rows. The scan compares each row with the index and recomputes the store's checksum (digest.ts). It writes
 * nothing and delays nothing.
 */
import { setLeaseOfBytes } from "./lease-attachments.ts";
import { mainOf, subOf } from "./revision.ts";
import { RowCheck } from "./row-check.ts";
import { readRowHead } from "./row-head.ts";
import type { StoreState } from "./store-state.ts";

const DAY_MS = 24 * 60 * 60 * 1_000;

/**
 * The state of the scan after a step. It ends as `changed` if every row has a valid checksum, but some rows are missing
 * or differ from what was written.
 */
export type ScanStep = "resting" | "scanning" | "intact" | "changed";

export class StoreScan {
  readonly #state: StoreState;
  #check: RowCheck | undefined = undefined;
  #lastStepMs = Number.NEGATIVE_INFINITY;
  #hasCompleted = false;

  constructor(state: StoreState) {
    this.#state = state;
  }

  /** Whether every row has been compared with the index since the store was opened. */
  get hasCompleted(): boolean {
    return this.#hasCompleted;
  }

  /**
   * Reads up to `budget` rows if a scan is due.
   * @throws if a row is damaged, which ends the scan.
   */
  step(budget: number, nowMs: number, restMs: number = DAY_MS): ScanStep {
    const { digest, rows, writing } = this.#state;
    if (this.#check === undefined && (writing || nowMs < this.#lastStepMs + restMs)) return "resting";
    const checksCheckpoint = !this.#hasCompleted && this.#state.openedWith.revision >= 0;
    // The first scan of an index loaded from disk may attach keys to leases. Wait for the open transaction, because it
    // may be revoking such a lease.
    if (checksCheckpoint && writing) return "scanning";
    const check = this.#check ?? this.#begin();
    this.#lastStepMs = nowMs;
    this.#check = undefined;
    const isDone = check.step(budget, (key, row, isDescribed) => {
      digest.recount(mainOf(key), subOf(key), row);
      if (!isDescribed) rows.valueless.distrustIndex();
      if (!isDescribed && checksCheckpoint) this.#attach(row);
    });
    if (!isDone) {
      this.#check = check;
      return "scanning";
    }
    this.#hasCompleted = true;
    rows.valueless.trustIndex();
    return digest.endRecount() ? "intact" : "changed";
  }

  /**
   * Attaches a key to the lease that its newest row names, as rebuilding the index would. A missing attachment does not
   * mean that the index loaded from disk is damaged: an imported row may name a lease that was only granted later.
   */
  #attach(row: Uint8Array): void {
    const { keyStart, keyEnd, lease } = readRowHead(row);
    setLeaseOfBytes(this.#state.leases, row, keyStart, keyEnd, lease);
  }

  #begin(): RowCheck {
    const { backend, digest, openedWith, currentRev } = this.#state;
    digest.beginRecount(currentRev);
    return new RowCheck(backend, { ...openedWith, revision: currentRev });
  }
}
