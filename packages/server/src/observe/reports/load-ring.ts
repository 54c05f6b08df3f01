/**
 * Keeps the member's load of the last 15 minutes, so that the dashboard's charts have data as soon as they open. Each
 * sample copies the totals of the metrics into one row of a ring buffer. The differences between samples are computed
 * only when a dashboard requests the history.
 */
import type { LoadHistory, LoadInterval } from "@quorate/proto";
import type { Histogram } from "@quorate/telemetry";

/** The totals to sample. The histograms within a list must have the same buckets, and no list may be empty. */
export type LoadSources = Readonly<Record<Kind, readonly Histogram[]>> & { readonly failures: () => number };

type Kind = "reads" | "writes" | "walFsyncs";

const PERIOD_MS = 5_000;
/**
 * The size of the ring buffer: one sample for each period in 15 minutes, plus one for the start of the first period,
 * and one for the period that is still running.
 */
const ROWS = (15 * 60_000) / PERIOD_MS + 2;
/**
 * The positions of the values in one sample. The histogram buckets of reads, writes and WAL fsyncs start at
 * `FIRST_BUCKET`.
 */
const TIME = 0;
const FAILURES = 1;
const FIRST_BUCKET = 2;

/**
 * Returns the sampling period, rounded up to a multiple of the member's tick interval, so that sampling needs no timer
 * of its own.
 */
export function samplePeriodMs(tickMs: number): number {
  return Math.ceil(PERIOD_MS / tickMs) * tickMs;
}

export class LoadRing {
  readonly #sources: LoadSources;
  readonly #now: () => number;
  readonly #columns: Readonly<Record<Kind, number>>;
  readonly #width: number;
  /**
   * The ring buffer. Sample n is in row n % ROWS. Times and totals wrap around at 2^32, which is harmless because only
   * the differences between samples are used.
   */
  readonly #cells: Uint32Array;
  #samples = 0;

  /**
   * @param now Returns the monotonic time in milliseconds.
   */
  constructor(sources: LoadSources, now: () => number) {
    const writes = FIRST_BUCKET + sources.reads[0]!.counts.length;
    const walFsyncs = writes + sources.writes[0]!.counts.length;
    this.#sources = sources;
    this.#now = now;
    this.#columns = { reads: FIRST_BUCKET, writes, walFsyncs };
    this.#width = walFsyncs + sources.walFsyncs[0]!.counts.length;
    this.#cells = new Uint32Array(ROWS * this.#width);
    this.sample();
  }

  sample(): void {
    this.#write(this.#samples++);
  }

  history(): LoadHistory {
    const last = this.#samples;
    this.#write(last);
    const intervals: LoadInterval[] = [];
    for (let n = Math.max(1, last - ROWS + 2); n <= last; n++) intervals.push(this.#intervalBefore(n));
    return { intervals };
  }

  #write(n: number): void {
    const { reads, writes, walFsyncs, failures } = this.#sources;
    const cells = this.#cells;
    const row = this.#rowOf(n);
    cells.fill(0, row, row + this.#width);
    cells[row + TIME] = this.#now();
    cells[row + FAILURES] = failures();
    addCounts(cells, row + this.#columns.reads, reads);
    addCounts(cells, row + this.#columns.writes, writes);
    addCounts(cells, row + this.#columns.walFsyncs, walFsyncs);
  }

  #intervalBefore(n: number): LoadInterval {
    const [from, to] = [this.#rowOf(n - 1), this.#rowOf(n)];
    const growth = (column: number): number => (this.#cells[to + column]! - this.#cells[from + column]!) >>> 0;
    const countsOf = (kind: Kind): number[] => {
      const counts = Array.from(this.#sources[kind][0]!.counts, (_, i) => growth(this.#columns[kind] + i));
      return counts.slice(0, counts.findLastIndex((count) => count > 0) + 1);
    };
    return {
      durationMs: growth(TIME),
      failures: growth(FAILURES),
      reads: countsOf("reads"),
      writes: countsOf("writes"),
      walFsyncs: countsOf("walFsyncs"),
    };
  }

  #rowOf(n: number): number {
    return (n % ROWS) * this.#width;
  }
}

function addCounts(cells: Uint32Array, start: number, histograms: readonly Histogram[]): void {
  for (const { count, counts } of histograms) {
    if (count === 0) continue;
    for (let i = 0; i < counts.length; i++) cells[start + i]! += counts[i]!;
  }
}
