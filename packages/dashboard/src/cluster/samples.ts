/**
 * Computes the rates and latencies for the charts, without I/O. A sample is normally the difference between the
 * counters of two successive reports. Periods in which the page did not poll are filled from the members' load
 * histories.
 */
import type { ClusterReport, LoadInterval, LoadReport, MemberReport } from "@quorate/proto";

/** The load since the previous sample. A latency is null if nothing was measured. */
export type Sample = {
  readonly seconds: number;
  /** Undefined if no member has data for this period. The rates are per second, summed over all members. */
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

export type History = {
  readonly last: ClusterReport | undefined;
  readonly samples: readonly Sample[];
  /** The members that do not record their past load, and so are missing from the samples up to `untilSeconds`. */
  readonly lacking?: { readonly untilSeconds: number; readonly ids: readonly bigint[] } | undefined;
};

/**
 * One member's contribution to a point of the charts. A point covers a period of time, and `parts` lists the member's
 * measurements that overlap this period. `weight` is the fraction of a measurement that is inside the period. `totals`
 * supplies the bounds of the histogram buckets.
 */
type Share = {
  readonly id: bigint;
  readonly totals: LoadReport;
  readonly parts: readonly { readonly interval: LoadInterval; readonly weight: number }[];
};
type Kind = "reads" | "writes" | "walFsyncs";
/** A latency histogram, keyed by the upper bound of each bucket in microseconds. */
type Buckets = Map<number, { readonly lowerUs: number; count: number }>;

export const NO_HISTORY: History = { last: undefined, samples: [] };
/**
 * If two polls are at most this far apart, the load between them becomes one point of the charts. An average over a
 * longer gap would hide too much, so such a gap is filled from the members' load histories.
 */
export const MAX_INTERVAL_MS = 10_000;
const WINDOW_MS = 15 * 60_000;
/** The interval at which members record their load history. */
const HISTORY_STEP_MS = 5_000;

export function extended(history: History, report: ClusterReport): History {
  if (report === history.last) return history;
  const { nowMs, members } = report;
  // Start over if the member's clock has been set back.
  const { last, samples, lacking } = nowMs > (history.last?.nowMs ?? 0) ? history : NO_HISTORY;
  const startSeconds = (nowMs - WINDOW_MS) / 1000;
  const kept = samples.filter(({ seconds }) => seconds > startSeconds);
  if (last !== undefined && nowMs - last.nowMs <= MAX_INTERVAL_MS) {
    const shown = lacking !== undefined && lacking.untilSeconds > startSeconds ? lacking : undefined;
    return { last: report, samples: [...kept, sampleOf(nowMs, sharesBetween(last, report))], lacking: shown };
  }
  const all = [...kept, ...missedSamples(report, Math.min(nowMs - (last?.nowMs ?? -Infinity), WINDOW_MS))];
  const first = all.findIndex(({ load }) => load !== undefined);
  const ids = members.flatMap((member) => (member.report && !member.report.history ? [member.ID] : []));
  return {
    last: report,
    samples: first < 0 ? [] : all.slice(first),
    lacking: ids.length === 0 ? undefined : { untilSeconds: nowMs / 1000, ids },
  };
}

/**
 * Returns each member's load between two reports. A member is skipped if it is missing from either report, or if it
 * restarted between them.
 */
function sharesBetween(earlier: ClusterReport, later: ClusterReport): Share[] {
  return later.members.flatMap(({ ID: id, report }) => {
    const before = earlier.members.find(({ ID }) => ID === id)?.report;
    if (before?.load === undefined || report?.load === undefined) return [];
    const [from, to] = [before.load, report.load];
    const growth = (kind: Kind): number[] =>
      (to[kind]?.counts ?? []).map((count, i) => Math.max(0, count - (from[kind]?.counts[i] ?? 0)));
    const interval = {
      durationMs: report.uptimeMs - before.uptimeMs,
      failures: Math.max(0, to.failures - from.failures),
      ...{ reads: growth("reads"), writes: growth("writes"), walFsyncs: growth("walFsyncs") },
    };
    return interval.durationMs > 0 ? [{ id, totals: to, parts: [{ interval, weight: 1 }] }] : [];
  });
}

/**
 * Builds the chart samples for the last `missedMs`, during which the page did not poll. The data comes from the
 * members' load histories. The histories are aligned by age and not by timestamp, so the members' clocks need not
 * agree.
 */
function missedSamples({ nowMs, members }: ClusterReport, missedMs: number): Sample[] {
  const steps = Math.ceil(missedMs / HISTORY_STEP_MS);
  return Array.from({ length: steps }, (_, i) => {
    const endAgeMs = (steps - 1 - i) * HISTORY_STEP_MS;
    const shares = members.flatMap(({ ID: id, report }) => {
      const parts = report === undefined ? [] : partsOfStep(report, endAgeMs);
      return report?.load === undefined || parts.length === 0 ? [] : [{ id, totals: report.load, parts }];
    });
    return sampleOf(nowMs - endAgeMs, shares);
  });
}

/**
 * Returns the intervals of a member's load history that overlap one chart sample. The sample lasts HISTORY_STEP_MS, and
 * ended `endAgeMs` ago. `weight` is the fraction of an interval that is inside the sample.
 */
function partsOfStep({ history }: MemberReport, endAgeMs: number): Share["parts"] {
  let ageMs = 0;
  return (history?.intervals ?? []).toReversed().flatMap((interval) => {
    const fromMs = Math.max(ageMs, endAgeMs);
    ageMs += interval.durationMs;
    const overlapMs = Math.min(ageMs, endAgeMs + HISTORY_STEP_MS) - fromMs;
    return overlapMs > 0 ? [{ interval, weight: overlapMs / interval.durationMs }] : [];
  });
}

function sampleOf(atMs: number, shares: readonly Share[]): Sample {
  const seconds = atMs / 1000;
  if (shares.length === 0) return { seconds };
  const total = ({ parts }: Share, of: (interval: LoadInterval) => number): number =>
    sum(parts.map(({ interval, weight }) => weight * of(interval)));
  const rate = (of: (interval: LoadInterval) => number): number =>
    sum(shares.map((share) => (1000 * total(share, of)) / total(share, ({ durationMs }) => durationMs)));
  const writes = bucketsOf(shares, "writes");
  const load = {
    reads: rate((interval) => sum(interval.reads)),
    writes: rate((interval) => sum(interval.writes)),
    failures: rate((interval) => interval.failures),
    readP99Ms: quantileMs(bucketsOf(shares, "reads"), 0.99),
    writeP50Ms: quantileMs(writes, 0.5),
    writeP99Ms: quantileMs(writes, 0.99),
    fsyncP99Ms: new Map(shares.map((one) => [one.id, quantileMs(bucketsOf([one], "walFsyncs"), 0.99)])),
  };
  return { seconds, load };
}

function bucketsOf(shares: readonly Share[], kind: Kind): Buckets {
  const buckets: Buckets = new Map();
  for (const { totals, parts } of shares) {
    const boundsUs = totals[kind]?.boundsUs ?? [];
    for (const { interval, weight } of parts) {
      interval[kind].forEach((count, i) => {
        const upperUs = boundsUs[i] ?? Number.POSITIVE_INFINITY;
        const bucket = buckets.get(upperUs) ?? { lowerUs: boundsUs[i - 1] ?? 0, count: 0 };
        bucket.count += weight * count;
        buckets.set(upperUs, bucket);
      });
    }
  }
  return buckets;
}

/**
 * Estimates a quantile by interpolating within its bucket, as Prometheus does. The last bucket has no upper bound, so
 * its lower bound is used.
 */
function quantileMs(buckets: Buckets, quantile: number): number | null {
  const filled = [...buckets].filter(([, { count }]) => count > 0).sort(([a], [b]) => a - b);
  let rank = quantile * sum(filled.map(([, { count }]) => count));
  for (const [upperUs, { lowerUs, count }] of filled) {
    if (rank <= count) return (lowerUs + (Number.isFinite(upperUs) ? ((upperUs - lowerUs) * rank) / count : 0)) / 1000;
    rank -= count;
  }
  return null;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
