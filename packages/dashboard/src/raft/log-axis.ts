/** The common index axis of all logs, on which their stored, committed and applied indexes can be compared. */
import type { RaftReport } from "@quorate/proto";

export const CELLS = 16;

/** Cell `i` covers the `step` indexes that follow index `start + i * step`. */
export type LogAxis = { readonly start: number; readonly step: number };

type Marks = Pick<RaftReport, "storedIndex" | "commitIndex" | "appliedIndex">;

/** Chooses the finest axis that shows the indexes of all members. A cell covers 1, 2, 5, 10, 20 or more entries. */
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

/** Returns the position of an entry's right edge on the axis, from 0 to 1. */
export function positionOf(index: number, { start, step }: LogAxis): number {
  return Math.min(1, Math.max(0, (index - start) / (step * CELLS)));
}
