/** The range of indexes on which all logs are drawn, so that their marks can be compared. */
import type { RaftReport } from "@quorate/proto";

export const CELLS = 16;

/** Cell `i` covers the indexes above `start + i * step`, up to and including the next such index. */
export type LogAxis = { readonly start: number; readonly step: number };

type Marks = Pick<RaftReport, "storedIndex" | "commitIndex" | "appliedIndex">;

/** One cell for each entry if all marks then fit. Otherwise a cell stands for 2, 5, 10, 20 or more entries. */
export function axisOf(logs: readonly Marks[]): LogAxis {
  const marks = logs.flatMap(({ storedIndex, commitIndex, appliedIndex }) => [storedIndex, commitIndex, appliedIndex]);
  const high = Math.max(0, ...marks);
  const low = Math.min(high, ...marks);
  for (let power = 1; ; power *= 10) {
    for (const step of [power, 2 * power, 5 * power]) {
      const start = Math.max(0, (Math.ceil(high / step) - CELLS) * step);
      if (start === 0 || start < low) return { start, step };
    }
  }
}

/** Where an entry ends, from 0 to 1. */
export function positionOf(index: number, { start, step }: LogAxis): number {
  return Math.min(1, Math.max(0, (index - start) / (step * CELLS)));
}
