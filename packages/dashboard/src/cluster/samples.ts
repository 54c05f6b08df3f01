/** Turns the totals in successive reports into rates and latencies for the charts. It is pure. */
import type { ClusterReport, DurationHistogram, LoadReport } from "@quorate/proto";

/** What happened between two reports. A latency is null if nothing was measured. */
export type Sample = {
  readonly seconds: number;
  /** Undefined if no member could be compared. The rates are per second, over all members. */
  readonly load?: {
    readonly reads: number;
    readonly writes: number;
    readonly failures: number;
    readonly readP99Ms: number | null;
    readonly writeP50Ms: number | null;
    readonly writeP99Ms: number | null;
    readonly fsyncP99Ms: ReadonlyMap<bigint, number | null>;
  };
};

export type History = { readonly last: ClusterReport | undefined; readonly samples: readonly Sample[] };

type Interval = { readonly id: bigint; readonly seconds: number; readonly from: LoadReport; readonly to: LoadReport };
type Kind = "reads" | "writes" | "walFsyncs";
/** Counts by the upper bound of their bucket, in microseconds, with that bucket's lower bound. */
type Buckets = Map<number, { readonly lowerUs: number; count: number }>;

export const NO_HISTORY: History = { last: undefined, samples: [] };
const WINDOW_SECONDS = 300;
/** After a longer pause, as in a hidden tab, the lines have a gap instead of an average. */
const MAX_INTERVAL_MS = 10_000;

export function extended(history: History, report: ClusterReport): History {
  const { last, samples } = history;
  if (report === last) return history;
  // The member's clock may have been set back.
  if (last === undefined || report.nowMs <= last.nowMs) return { last: report, samples: [] };
  const seconds = report.nowMs / 1000;
  const intervals = intervalsOf(last, report);
  const sample = intervals.length === 0 ? { seconds } : { seconds, load: loadOf(intervals) };
  return { last: report, samples: [...samples.filter((old) => old.seconds > seconds - WINDOW_SECONDS), sample] };
}

/** Leaves out the members that are missing from a report, or have restarted in between. */
function intervalsOf(earlier: ClusterReport, later: ClusterReport): Interval[] {
  return later.members.flatMap(({ ID: id, report }) => {
    const before = earlier.members.find(({ ID }) => ID === id)?.report;
    if (before?.load === undefined || report?.load === undefined) return [];
    const ms = report.uptimeMs - before.uptimeMs;
    return ms > 0 && ms <= MAX_INTERVAL_MS ? [{ id, seconds: ms / 1000, from: before.load, to: report.load }] : [];
  });
}

function loadOf(intervals: readonly Interval[]): NonNullable<Sample["load"]> {
  const rate = (total: (load: LoadReport) => number): number =>
    sum(intervals.map(({ from, to, seconds }) => Math.max(0, total(to) - total(from)) / seconds));
  const writes = bucketsOf(intervals, "writes");
  return {
    reads: rate((load) => countOf(load.reads)),
    writes: rate((load) => countOf(load.writes)),
    failures: rate((load) => load.failures),
    readP99Ms: quantileMs(bucketsOf(intervals, "reads"), 0.99),
    writeP50Ms: quantileMs(writes, 0.5),
    writeP99Ms: quantileMs(writes, 0.99),
    fsyncP99Ms: new Map(intervals.map((one) => [one.id, quantileMs(bucketsOf([one], "walFsyncs"), 0.99)])),
  };
}

function bucketsOf(intervals: readonly Interval[], kind: Kind): Buckets {
  const buckets: Buckets = new Map();
  for (const { from, to } of intervals) {
    const { boundsUs = [], counts = [] } = to[kind] ?? {};
    counts.forEach((count, i) => {
      const upperUs = boundsUs[i] ?? Number.POSITIVE_INFINITY;
      const bucket = buckets.get(upperUs) ?? { lowerUs: boundsUs[i - 1] ?? 0, count: 0 };
      bucket.count += Math.max(0, count - (from[kind]?.counts[i] ?? 0));
      buckets.set(upperUs, bucket);
    });
  }
  return buckets;
}

/** Interpolates within the bucket, as Prometheus does. The last bucket has no end, so its start is the estimate. */
function quantileMs(buckets: Buckets, quantile: number): number | null {
  const filled = [...buckets].filter(([, { count }]) => count > 0).sort(([a], [b]) => a - b);
  let rank = quantile * sum(filled.map(([, { count }]) => count));
  for (const [upperUs, { lowerUs, count }] of filled) {
    if (rank <= count) return (lowerUs + (Number.isFinite(upperUs) ? ((upperUs - lowerUs) * rank) / count : 0)) / 1000;
    rank -= count;
  }
  return null;
}

function countOf(histogram: DurationHistogram | undefined): number {
  return sum(histogram?.counts ?? []);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
