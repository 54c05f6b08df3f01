/**
 * Tracks the number and size of the keys that exist in an interval. The initial count proceeds in key order, a few keys
 * at a time, while writes continue. A write to a key that is already counted adjusts the totals. A write to a later key
 * is ignored, because the count will still reach that key.
 */
import { decodeKeyValue } from "@quorate/proto";
import { type Budget, LOOK_UNITS, rowUnits } from "../budget.ts";
import type { KeyIndex } from "../indexes/key-index.ts";
import type { KeyRange } from "../key-range.ts";
import type { ReadView } from "./range-query.ts";

type Source = Pick<ReadView, "index" | "rows">;

export class RangeUsage {
  readonly range: KeyRange;
  /** If false, only keys are counted: `bytes` stays 0, and no row is read. */
  readonly countsBytes: boolean;
  /** `keys` and `bytes` cover only the keys counted so far, so they are lower bounds until `isComplete` is true. */
  keys = 0;
  /** Counts the bytes of the keys and their current values. */
  bytes = 0;
  readonly #source: Source;
  #cursor: string;

  /** Created by `Store.trackUsage`. */
  constructor(source: Source, range: KeyRange, countsBytes: boolean) {
    this.#source = source;
    this.range = range;
    this.countsBytes = countsBytes;
    this.#cursor = range.from;
  }

  get isComplete(): boolean {
    return this.#cursor >= this.range.to;
  }

  /**
   * Counts until the budget is used up. Returns true when all keys are counted.
   * @throws MvccError `Corrupt`.
   */
  step(budget: Budget): boolean {
    if (this.isComplete) return true;
    const stoppedAt = this.#source.index.walk(this.#cursor, this.range.to, (key) => {
      if (budget.left <= 0) return false;
      budget.left -= LOOK_UNITS;
      if (key.version === 0) return true;
      if (this.countsBytes) this.bytes += storedBytes(this.#source, key, budget);
      this.keys++;
      return true;
    });
    this.#cursor = stoppedAt ?? this.range.to;
    return this.isComplete;
  }

  /**
   * Adjusts the totals for a write. Call this before the key changes.
   * @param valueBytes The size of the new value, or undefined for a deletion.
   * @throws MvccError `Corrupt`.
   */
  changing(key: string, valueBytes: number | undefined): void {
    if (key < this.range.from || key >= this.#cursor) return;
    const before = this.#source.index.get(key);
    if (before !== undefined && before.version > 0) {
      if (this.countsBytes) this.bytes -= storedBytes(this.#source, before);
      this.keys--;
    }
    if (valueBytes === undefined) return;
    if (this.countsBytes) this.bytes += key.length + valueBytes;
    this.keys++;
  }
}

/**
 * Returns the size of an existing key plus the size of its current value.
 * @throws MvccError `Corrupt`.
 */
export function storedBytes({ rows }: Source, { modMain, modSub }: KeyIndex, budget?: Budget): number {
  const row = rows.get(modMain, modSub);
  if (budget !== undefined) budget.left -= rowUnits(row);
  const { key, value } = decodeKeyValue(row);
  return key.length + value.length;
}
