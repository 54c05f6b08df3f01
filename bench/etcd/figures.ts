/** The figures of a run: what is asked of each row, and the medians that were found. Knows nothing of how they are measured. */
import { percentile } from "../measure.ts";

export type RowName =
  | "fill"
  | "kube"
  | "kubecpu"
  | "put3"
  | "cpu3"
  | "get3"
  | "sget3"
  | "lone3"
  | "lat3"
  | "first"
  | "p99"
  | "put10k"
  | "put1m"
  | "tput"
  | "uput"
  | "uget"
  | "loop"
  | "put1"
  | "watch"
  | "range"
  | "range1k"
  | "idle"
  | "rss100k"
  | "rss"
  | "keys3"
  | "failover"
  | "join"
  | "start";

/** A row of the table. `must` and `aim` bound the ratio of ours to etcd's: from below where more is better, from above where less is. */
export type Row = {
  readonly name: RowName;
  readonly work: string;
  readonly unit: string;
  readonly isMoreBetter: boolean;
  readonly must?: number;
  readonly aim?: number;
  /** For a row whose goal is no ratio: ours alone, in `unit`. */
  readonly mustBe?: number;
};

const RATE = { unit: "/s", isMoreBetter: true };
const SHARE = { unit: "%", isMoreBetter: true };
const MICROS = { unit: "us", isMoreBetter: false };
const MILLIS = { unit: "ms", isMoreBetter: false };
const MEMORY = { unit: "MB", isMoreBetter: false };

export const ROWS: readonly Row[] = [
  { name: "fill", work: "fill", unit: "s", isMoreBetter: false, must: 0.5, aim: 0.3 },
  { name: "kube", work: "Kubernetes write", ...RATE, must: 2.5, aim: 4 },
  { name: "kubecpu", work: "the same: CPU per write", ...MICROS },
  { name: "put3", work: "put, 3 members, 100 connections x 10 streams", ...RATE, must: 3, aim: 4 },
  { name: "cpu3", work: "the same: CPU a put, all members", ...MICROS, must: 0.4, aim: 0.25 },
  { name: "get3", work: "linearizable get, the same load", ...RATE, must: 2, aim: 3.5 },
  { name: "sget3", work: "serializable get, the same load", ...RATE, must: 2, aim: 5 },
  { name: "lone3", work: "put, one at a time", ...RATE, must: 1, aim: 1.25 },
  { name: "lat3", work: "the same: p50", ...MICROS, must: 1, aim: 0.8 },
  { name: "first", work: "the same in the first second of new members", ...MICROS, must: 1, aim: 0.8 },
  { name: "p99", work: "put at half of etcd's peak rate: p99", ...MICROS, must: 1, aim: 0.5 },
  { name: "put10k", work: "put of 10 KB, 100 at a time", ...RATE, must: 1 },
  { name: "put1m", work: "put of 1 MB, 8 at a time", ...RATE, must: 1 },
  { name: "tput", work: "put over TLS, 100 x 10", ...RATE, must: 1 },
  { name: "uput", work: "put by a user over TLS, of the rate without both", ...SHARE, must: 1 },
  { name: "uget", work: "the same for linearizable gets", ...SHARE, must: 1 },
  { name: "loop", work: "event-loop delay under the put load: p99.9", ...MILLIS, mustBe: 50 },
  { name: "put1", work: "put, 1 member, 100 x 10", ...RATE, must: 3, aim: 4 },
  { name: "watch", work: "1,000 watchers on a prefix: events delivered", ...RATE, must: 3, aim: 5 },
  { name: "range", work: "range of 10,000 keys, 100 at a time: keys", ...RATE, must: 1.5, aim: 3 },
  { name: "range1k", work: "the same, 1,000 at a time", ...RATE, must: 1.5, aim: 3 },
  { name: "idle", work: "resident memory of a new leader", ...MEMORY, mustBe: 60 },
  { name: "rss100k", work: "the same after 100,000 puts", ...MEMORY, must: 1.5, aim: 1 },
  { name: "rss", work: "the same after 1M puts", ...MEMORY, must: 1.5, aim: 1 },
  { name: "keys3", work: "these puts, over 100,000 keys (own load)", ...RATE },
  { name: "failover", work: "leader killed, until a write is acknowledged", ...MILLIS, mustBe: 1_000 },
  { name: "join", work: "a fourth member of a cluster with 1M keys: in step", ...MILLIS, must: 2, aim: 1 },
  { name: "start", work: "restart to serving with 1M keys", ...MILLIS, must: 2, aim: 0.5 },
];
export type Side = "etcd" | "ours";

/** Every figure of every round. */
export class Figures {
  readonly #samples = new Map<string, number[]>();

  add(side: Side, row: RowName, value: number): void {
    const key = `${side} ${row}`;
    const sample = this.#samples.get(key);
    if (sample === undefined) this.#samples.set(key, [value]);
    else sample.push(value);
  }

  /** Median over the rounds; undefined for what was not measured. */
  median(side: Side, row: RowName): number | undefined {
    const sample = this.#samples.get(`${side} ${row}`);
    return sample === undefined ? undefined : middle(sample);
  }

  /** Our median as a multiple of etcd's. */
  ratio(row: RowName): number | undefined {
    const [etcd, ours] = [this.median("etcd", row), this.median("ours", row)];
    return etcd === undefined || ours === undefined ? undefined : ours / etcd;
  }

  /** What the first round found. */
  first(side: Side, row: RowName): number | undefined {
    return this.#samples.get(`${side} ${row}`)?.[0];
  }

  /** Least and greatest, for what a median hides. */
  spread(side: Side, row: RowName): readonly [number, number] | undefined {
    const sample = this.#samples.get(`${side} ${row}`);
    return sample === undefined ? undefined : [Math.min(...sample), Math.max(...sample)];
  }
}

/** Of an even number of rounds the mean of the two in the middle. */
function middle(sample: readonly number[]): number {
  const upper = percentile(sample, 0.5);
  if (sample.length % 2 === 1) return upper;
  return (upper + ([...sample].sort((a, b) => a - b)[sample.length / 2 - 1] as number)) / 2;
}

/** "aim", "met" or "missed"; undefined where nothing is asked, or nothing was found. */
export function verdict(row: Row, ratio: number | undefined, ours: number | undefined): string | undefined {
  if (row.mustBe !== undefined) return ours === undefined ? undefined : ours <= row.mustBe ? "met" : "missed";
  if (ratio === undefined || row.must === undefined) return undefined;
  const reaches = (goal: number): boolean => (row.isMoreBetter ? ratio >= goal : ratio <= goal);
  if (row.aim !== undefined && reaches(row.aim)) return "aim";
  return reaches(row.must) ? "met" : "missed";
}
