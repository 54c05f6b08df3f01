/** The figures of a run, round by round, and their medians. */
import { type Row, type RowName, rowOf } from "./rows.ts";
import { BASELINES, type Side } from "./sides.ts";

export class Figures {
  /** By row and round. A side that failed in a round has no figure there. */
  readonly #rows = new Map<RowName, Map<number, Partial<Record<Side, number>>>>();

  add(side: Side, row: RowName, round: number, value: number): void {
    const rounds = this.#rows.get(row) ?? new Map<number, Partial<Record<Side, number>>>();
    this.#rows.set(row, rounds.set(round, { ...rounds.get(round), [side]: value }));
  }

  values(side: Side, row: RowName): number[] {
    return [...(this.#rows.get(row)?.values() ?? [])].flatMap((pair) => pair[side] ?? []);
  }

  /** Returns the measured baseline with the best median, which is the hardest one to beat. */
  baselineOf(row: RowName): Side {
    const sign = rowOf(row).isMoreBetter ? -1 : 1;
    const cost = (side: Side): number => {
      const middle = median(this.values(side, row));
      return middle === undefined ? Number.POSITIVE_INFINITY : sign * middle;
    };
    return BASELINES.reduce((best, side) => (cost(side) < cost(best) ? side : best));
  }

  /** Returns our figure divided by that of `side` in the same round. */
  ratioIn(row: RowName, round: number, side: Side = this.baselineOf(row)): number | undefined {
    const { [side]: theirs, ours } = this.#rows.get(row)?.get(round) ?? {};
    return theirs === undefined || ours === undefined ? undefined : ours / theirs;
  }

  /** Returns one ratio for each round in which both we and `side` were measured. */
  ratios(row: RowName, side: Side = this.baselineOf(row)): number[] {
    return [...(this.#rows.get(row)?.keys() ?? [])].flatMap((round) => this.ratioIn(row, round, side) ?? []);
  }
}

/** Undefined for an empty sample. */
export function median(sample: readonly number[]): number | undefined {
  const sorted = [...sample].sort((a, b) => a - b);
  const [lower, upper] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return lower === undefined || upper === undefined ? undefined : (lower + upper) / 2;
}

/** "aim", "met" or "missed"; undefined without a goal or a figure. */
export function verdict(row: Row, ratio: number | undefined, ours: number | undefined): string | undefined {
  if (row.mustBe !== undefined) return ours === undefined ? undefined : ours <= row.mustBe ? "met" : "missed";
  if (ratio === undefined) return undefined;
  const reaches = (goal: number): boolean => (row.isMoreBetter ? ratio >= goal : ratio <= goal);
  if (row.aim !== undefined && reaches(row.aim)) return "aim";
  if (row.must === undefined) return undefined;
  return reaches(row.must) ? "met" : "missed";
}
