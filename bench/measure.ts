/** Timing for the benchmarks: warm up, run a few rounds, keep the median. A benchmark reports a figure and never fails on one. */

/** One printed result. It has no goal, because it depends on the machine: compare it with a run of another commit. */
export type Result = {
  readonly name: string;
  readonly value: number;
  readonly unit: string;
};

const ROUNDS = 7;

/** Median seconds of one call of `round`, which does the same amount of work each time. */
export function medianSeconds(round: () => void): number {
  round();
  const seconds: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    const start = performance.now();
    round();
    seconds.push((performance.now() - start) / 1000);
  }
  return percentile(seconds, 0.5);
}

/** Median nanoseconds of one call of `run`, which each round calls `repeat` times. */
export function nanoseconds(repeat: number, run: () => unknown): number {
  const seconds = medianSeconds(() => {
    for (let i = 0; i < repeat; i++) run();
  });
  return (seconds * 1e9) / repeat;
}

/** The value below which a share of the sample lies. */
export function percentile(sample: readonly number[], share: number): number {
  const sorted = [...sample].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

export function figure(name: string, value: number, unit: string): Result {
  return { name, value, unit };
}

/** Returns the time of one call of `run` as a result. */
export function timed(name: string, repeat: number, run: () => unknown): Result {
  return figure(name, nanoseconds(repeat, run), "ns");
}
