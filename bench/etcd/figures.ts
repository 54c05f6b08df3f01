/** The figures of a run, round by round, and their medians. */
import type { Row, RowName } from "./rows.ts";

export type Side = "baseline" | "ours";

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

  /** Our figure divided by the baseline's of the same round. */
  ratioIn(row: RowName, round: number): number | undefined {
    const { baseline, ours } = this.#rows.get(row)?.get(round) ?? {};
    return baseline === undefined || ours === undefined ? undefined : ours / baseline;
  }

  /** Returns one ratio for each round in which both sides were measured. */
  ratios(row: RowName): number[] {
    return [...(this.#rows.get(row)?.keys() ?? [])].flatMap((round) => this.ratioIn(row, round) ?? []);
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
  if (ratio === undefined || row.must === undefined) return undefined;
  const reaches = (goal: number): boolean => (row.isMoreBetter ? ratio >= goal : ratio <= goal);
  if (row.aim !== undefined && reaches(row.aim)) return "aim";
  return reaches(row.must) ? "met" : "missed";
}
