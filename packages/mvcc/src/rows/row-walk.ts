/** Reads the `key` bucket in revision order, in batches of limited size. The backend may change between batches. */
import type { BackendReader, RowScan } from "@quorate/base";
import type { KeyIndex } from "../indexes/key-index.ts";
import type { TreeIndex } from "../indexes/tree-index.ts";
import { encodeRevision, mainOf } from "./revision.ts";
import { readRowHead } from "./row-head.ts";

/** In a budget that is measured in rows, a row costs one extra unit for every 4 KiB of its size. */
const ROW_BYTES_LOG2 = 12;

/** Returns the cost of a row, for a budget that is measured in rows. A large row counts as several. */
export function rowCost(row: Uint8Array): number {
  return 1 + (row.length >>> ROW_BYTES_LOG2);
}

export class RowWalk {
  readonly #backend: BackendReader;
  readonly #lastRev: number;
  #cursor: Uint8Array;

  constructor(backend: BackendReader, lastRev: number, firstRev = 0) {
    this.#backend = backend;
    this.#lastRev = lastRev;
    this.#cursor = encodeRevision({ main: firstRev, sub: 0 });
  }

  /** Visits up to `budget` rows. Returns true after the last one. `visit` must neither keep a row nor read another. */
  readonly step: RowScan = (budget, visit) => {
    let left = budget;
    let isDone = true;
    const take = (key: Uint8Array, row: Uint8Array): boolean => {
      if (mainOf(key) > this.#lastRev) return false;
      if (left <= 0) {
        this.#cursor = key;
        isDone = false;
        return false;
      }
      left -= rowCost(row);
      visit(key, row);
      return true;
    };
    this.#backend.range("key", this.#cursor, undefined, take, true);
    return isDone;
  };
}

/** Returns the index entry for the key that a row contains. */
export function revisionsOfRow(index: TreeIndex, row: Uint8Array): KeyIndex | undefined {
  const { keyStart, keyEnd } = readRowHead(row);
  return index.getBytes(row, keyStart, keyEnd);
}
