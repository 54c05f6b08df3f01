/** The five counts of load, as arrays that are indexed by these constants. */
import type { LoadCounts } from "@quorate/proto";

export const CALLS = 0;
export const ROWS = 1;
export const READ = 2;
export const WRITTEN = 3;
export const WATCHED = 4;
export const MEASURES = 5;

export type Counts = Float64Array;

export function newCounts(): Counts {
  return new Float64Array(MEASURES);
}

/** Adds the counts that begin at `from[at]`. */
export function addCounts(to: Counts, from: Float64Array, at = 0): void {
  for (let m = 0; m < MEASURES; m++) to[m]! += from[at + m]!;
}

export function countsMessage(counts: Counts): LoadCounts {
  return {
    calls: counts[CALLS]!,
    rowsScanned: counts[ROWS]!,
    bytesRead: counts[READ]!,
    bytesWritten: counts[WRITTEN]!,
    bytesWatched: counts[WATCHED]!,
  };
}
