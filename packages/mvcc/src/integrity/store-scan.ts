/**
 * Reads all rows of a store in the background, because damage to rarely read rows would otherwise go unnoticed. The
 * scan runs after the store is opened, and then once a day. It compares each row with the index, and recomputes the
 * store's checksum (digest.ts). It does not write to the backend, and no other operation waits for it.
 */
import { setLeaseOfBytes } from "../indexes/lease-attachments.ts";
import { mainOf, subOf } from "../rows/revision.ts";
import { readRowHead } from "../rows/row-head.ts";
import type { StoreState } from "../store-state.ts";
import { RowCheck } from "./row-check.ts";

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
    // If the index was loaded from disk, the first scan may attach keys to leases. An open transaction may be revoking
    // one of those leases, so wait until the transaction ends.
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
   * Attaches a key to the lease in its newest row, just as a rebuild of the index would. A saved index can lack this
   * attachment without being damaged. The row may have been imported, and its lease granted only after the index was
   * built.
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
