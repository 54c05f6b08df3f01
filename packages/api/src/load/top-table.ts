/**
 * Tracks the names with the highest counts in fixed memory. The algorithm is Space-Saving (Metwally, Agrawal and El
 * Abbadi, 2005), adapted to keep five counts per name and to evict in batches. When the table is full, it keeps the top
 * `KEPT` names for each count and evicts the rest. So many cheap names never displace an expensive name.
 *
 * An evicted name may return, and its earlier count is then lost. To bound that loss, the table keeps a floor, which is
 * the highest count that any evicted name could have had. Each new row stores the current floor as its error bound.
 *
 * Two invariants hold for each of the five counts:
 * - stored count <= true count <= stored count + error
 * - error <= floor <= (the sum over all names) / KEPT
 */
import { addCounts, type Counts, MEASURES, newCounts } from "./counts.ts";

/** How many top names an eviction keeps for each of the five counts. */
export const KEPT = 32;
/** The table is twice as large as what an eviction can keep, so an eviction frees at least half of it. */
export const CAPACITY: number = 2 * KEPT * MEASURES;
/** The length of one name's row: its counts, followed by the error bound of each count. */
const ROW = 2 * MEASURES;

/** The true counts are between `counts` and `counts + error`. */
export type Estimate = { readonly name: string; readonly counts: Counts; readonly error: Counts };
/** `unlisted` is an upper bound on the counts of any name that is missing from `rows`. */
export type Top = { readonly rows: readonly Estimate[]; readonly unlisted: Counts };

const sorted = new Float64Array(CAPACITY);
const thresholds = newCounts();

export class TopTable {
  /** The offset of each name's row, in ascending order. */
  #offsets = new Map<string, number>();
  readonly #rows = new Float64Array(CAPACITY * ROW);
  readonly #floor = newCounts();

  /** The top `limit` names by each count, over several tables. */
  static top(tables: readonly TopTable[], limit: number): Top {
    const floor = newCounts();
    for (const table of tables) addCounts(floor, table.#floor);
    const merged = new Map<string, Estimate>();
    for (const table of tables) table.#mergeInto(merged, floor);
    const all = [...merged.values()];
    const listed = new Set<Estimate>();
    for (let m = 0; m < MEASURES; m++) {
      const ranked = all.filter(({ counts }) => counts[m]! > 0).sort((a, b) => b.counts[m]! - a.counts[m]!);
      for (const row of ranked.slice(0, limit)) listed.add(row);
    }
    for (const row of all) {
      if (listed.has(row)) continue;
      for (let m = 0; m < MEASURES; m++) floor[m] = Math.max(floor[m]!, row.counts[m]! + row.error[m]!);
    }
    return { rows: [...listed], unlisted: floor };
  }

  add(name: string, counts: Counts): void {
    const at = this.#offsets.get(name) ?? this.#insert(name);
    const rows = this.#rows;
    for (let m = 0; m < MEASURES; m++) rows[at + m]! += counts[m]!;
  }

  clear(): void {
    this.#offsets.clear();
    this.#floor.fill(0);
  }

  #insert(name: string): number {
    if (this.#offsets.size === CAPACITY) this.#evict();
    const at = this.#offsets.size * ROW;
    const rows = this.#rows;
    for (let m = 0; m < MEASURES; m++) {
      rows[at + m] = 0;
      rows[at + MEASURES + m] = this.#floor[m]!;
    }
    this.#offsets.set(name, at);
    return at;
  }

  #evict(): void {
    const rows = this.#rows;
    for (let m = 0; m < MEASURES; m++) {
      for (let i = 0; i < CAPACITY; i++) sorted[i] = rows[i * ROW + m]! + rows[i * ROW + MEASURES + m]!;
      thresholds[m] = sorted.sort()[CAPACITY - KEPT - 1]!;
    }
    const kept = new Map<string, number>();
    this.#offsets.forEach((at, name) => {
      if (!this.#keeps(at)) return;
      rows.copyWithin(kept.size * ROW, at, at + ROW);
      kept.set(name, kept.size * ROW);
    });
    this.#offsets = kept;
  }

  /**
   * Returns true if a row survives the eviction, because one of its counts exceeds the threshold. Otherwise raises
   * `#floor`, the upper bound on the counts of evicted names, to cover this row.
   */
  #keeps(at: number): boolean {
    const rows = this.#rows;
    const floor = this.#floor;
    for (let m = 0; m < MEASURES; m++) if (rows[at + m]! + rows[at + MEASURES + m]! > thresholds[m]!) return true;
    for (let m = 0; m < MEASURES; m++) floor[m] = Math.max(floor[m]!, rows[at + m]! + rows[at + MEASURES + m]!);
    return false;
  }

  /**
   * Adds this table's rows to `merged`. A name's merged error is a sum over all tables. A table that has the name
   * contributes the row's error. A table that lacks the name contributes its floor. So the error starts as `floors`,
   * the sum of all floors, and this method swaps this table's floor for the row's error.
   */
  #mergeInto(merged: Map<string, Estimate>, floors: Counts): void {
    for (const [name, at] of this.#offsets) {
      const row = merged.getOrInsertComputed(name, () => ({ name, counts: newCounts(), error: floors.slice() }));
      addCounts(row.counts, this.#rows, at);
      for (let m = 0; m < MEASURES; m++) row.error[m]! += this.#rows[at + MEASURES + m]! - this.#floor[m]!;
    }
  }
}
