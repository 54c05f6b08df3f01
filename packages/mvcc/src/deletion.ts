/**
 * Deletes a range inside a write transaction, in batches: it looks up some keys, deletes them, and continues in byte
 * order. There are no other writes meanwhile, and readers see nothing before the transaction ends.
 */
import { type Budget, LOOK_UNITS, longKeyUnits, rowByteUnits, WRITE_UNITS } from "./budget.ts";
import type { TreeIndex } from "./indexes/tree-index.ts";
import type { KeyRange } from "./key-range.ts";

/** The index must not change while it is iterated, so keys are collected in batches of this size and then deleted. */
const MAX_FOUND = 256;

/** Deletes one existing key. Returns its previous KeyValue if `prevKv` is set. */
export type DeleteKey = (key: string, prevKv: boolean) => Uint8Array | undefined;

export class Deletion {
  /** The first `MAX_FOUND` deleted keys, in byte order. Undefined for a single-key delete, or if no key was deleted. */
  firstKeys: readonly string[] | undefined = undefined;
  /** Whether to read the previous KeyValues. It may be turned off between two steps. */
  prevKv: boolean;
  readonly #index: TreeIndex;
  readonly #range: KeyRange;
  readonly #delete: DeleteKey;
  /** The key at which the next step continues, or undefined once the whole range is deleted. */
  #cursor: string | undefined;
  #deleted = 0;
  readonly #prevRows: Uint8Array[] = [];

  constructor(index: TreeIndex, range: KeyRange, prevKv: boolean, deleteKey: DeleteKey) {
    this.prevKv = prevKv;
    this.#index = index;
    this.#range = range;
    this.#delete = deleteKey;
    this.#cursor = range.from;
  }

  /** The number of keys deleted so far. */
  get deleted(): number {
    return this.#deleted;
  }

  /** The previous KeyValues of the deleted keys, in key order. Empty unless the request asked for them. */
  get prevRows(): readonly Uint8Array[] {
    return this.#prevRows;
  }

  /** Continues until the budget is used up. Returns true when all keys are deleted. */
  step(budget: Budget): boolean {
    if (this.#range.single) {
      const index = this.#index.get(this.#range.from);
      if (index !== undefined && index.version > 0) {
        budget.left -= rowByteUnits(index.rowLength);
        this.#remove(this.#range.from, budget);
      }
      this.#cursor = undefined;
    }
    while (this.#cursor !== undefined && budget.left > 0) {
      const found: string[] = [];
      this.#cursor = this.#find(this.#cursor, found, budget);
      for (const key of found) this.#remove(key, budget);
      if (found.length > 0 && (this.firstKeys?.length ?? 0) < MAX_FOUND)
        this.firstKeys = this.firstKeys?.concat(found).slice(0, MAX_FOUND) ?? found;
    }
    return this.#cursor === undefined;
  }

  /** Collects the next keys to delete in `found`. Returns the key at which to continue, or undefined at the end. */
  #find(from: string, found: string[], budget: Budget): string | undefined {
    let next: string | undefined;
    this.#index.scanLiving(from, this.#range.to, (key, { rowLength }) => {
      if (budget.left <= 0 || found.length === MAX_FOUND) {
        next = key;
        return false;
      }
      // A batch is deleted without a pause, so long keys must already shorten it here. So must long values, which are
      // read for `prev_kv` and for quotas.
      budget.left -= LOOK_UNITS + longKeyUnits(key) + rowByteUnits(rowLength);
      found.push(key);
      return true;
    });
    return next;
  }

  #remove(key: string, budget: Budget): void {
    const row = this.#delete(key, this.prevKv);
    if (row !== undefined) this.#prevRows.push(row);
    this.#deleted++;
    budget.left -= WRITE_UNITS;
  }
}
