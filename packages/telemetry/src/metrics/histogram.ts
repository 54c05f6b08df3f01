/** A histogram with fixed buckets. An observation allocates nothing, so it is cheap enough for every request. */
import { assert } from "@quorate/base";

export class Histogram {
  /** The inclusive upper bounds of the buckets, ascending. Larger values go to the +Inf bucket. */
  readonly bounds: readonly number[];
  /** The number of observations in each bucket, not cumulative. The last element is the +Inf bucket. */
  readonly counts: Float64Array;
  sum = 0;
  count = 0;

  constructor(bounds: readonly number[]) {
    for (let i = 1; i < bounds.length; i++) assert(bounds[i]! > bounds[i - 1]!, "the bounds of a histogram must rise");
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  /** @param times how many observations had this value. */
  observe(value: number, times = 1): void {
    const { bounds } = this;
    let i = 0;
    // Scans upward, since most observations fall into the first buckets.
    while (i < bounds.length && value > bounds[i]!) i++;
    this.counts[i]! += times;
    this.sum += value * times;
    this.count += times;
  }
}

/** `count` bounds starting at `start`, computed by repeated multiplication as Prometheus' Go client does. */
export function exponentialBounds(start: number, factor: number, count: number): readonly number[] {
  assert(start > 0 && factor > 1, "bounds must rise");
  const bounds: number[] = [];
  for (let i = 0, bound = start; i < count; i++, bound *= factor) bounds.push(bound);
  return bounds;
}
