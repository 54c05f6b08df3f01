/** Counters and histograms with dynamic labels, each with a bounded number of series. */
import type { Exposition } from "@quorate/telemetry";
import { Histogram } from "@quorate/telemetry";

/** The label used once the series limit is reached. */
const OTHER = "other";

/** Keeps a counter for each label value. The number of counters is limited, because labels may come from clients. */
export class LabelledCounter {
  readonly #maxSeries: number;
  readonly #series = new Map<string, { count: number }>();
  /** Caches the series that was incremented last. The same label usually repeats, so this saves a map lookup. */
  #last: { count: number } = { count: 0 };
  #lastLabel: string | undefined;

  constructor(maxSeries: number) {
    this.#maxSeries = maxSeries;
  }

  increment(label: string): void {
    if (label !== this.#lastLabel) {
      this.#last = this.#seriesOf(label);
      this.#lastLabel = label;
    }
    this.#last.count++;
  }

  /** Every label with its count. */
  *entries(): Generator<readonly [label: string, count: number]> {
    for (const [label, { count }] of this.#series) yield [label, count];
  }

  #seriesOf(label: string): { count: number } {
    const found = this.#series.get(label);
    if (found !== undefined) return found;
    if (this.#series.size >= this.#maxSeries && label !== OTHER) return this.#seriesOf(OTHER);
    const series = { count: 0 };
    this.#series.set(label, series);
    return series;
  }
}

type Timed = { readonly succeeded: Histogram; readonly failed: Histogram };

/** Duration histograms by operation and success. An operation is an index into the constructor's `operations`. */
export class OperationTimes {
  readonly #operations: readonly string[];
  readonly #times: readonly Timed[];

  constructor(operations: readonly string[], bounds: readonly number[]) {
    this.#operations = operations;
    this.#times = operations.map(() => ({ succeeded: new Histogram(bounds), failed: new Histogram(bounds) }));
  }

  observe(operation: number, hasSucceeded: boolean, seconds: number, count = 1): void {
    this.of(operation, hasSucceeded).observe(seconds, count);
  }

  of(operation: number, hasSucceeded: boolean): Histogram {
    const times = this.#times[operation]!;
    return hasSucceeded ? times.succeeded : times.failed;
  }

  /** Adds the non-empty histograms to the metric family that was started last. */
  writeTo(out: Exposition, labelsOf: (operation: string, success: string) => readonly string[]): void {
    for (let i = 0; i < this.#times.length; i++) {
      const { succeeded, failed } = this.#times[i]!;
      const operation = this.#operations[i]!;
      if (succeeded.count > 0) out.buckets(succeeded, labelsOf(operation, "true"));
      if (failed.count > 0) out.buckets(failed, labelsOf(operation, "false"));
    }
  }
}

type Check = { readonly kind: string; readonly name: string; passed: number; failed: number; isLastGood: boolean };

/** How often each of the checks of /livez and /readyz passed and failed. */
export class CheckCounter {
  readonly #checks = new Map<string, Check>();

  count(kind: string, name: string, isGood: boolean): void {
    const key = `${kind}/${name}`;
    const check = this.#checks.getOrInsertComputed(key, () => ({
      kind,
      name,
      passed: 0,
      failed: 0,
      isLastGood: isGood,
    }));
    if (isGood) check.passed++;
    else check.failed++;
    check.isLastGood = isGood;
  }

  writeTo(out: Exposition): void {
    out.family("etcd_server_healthcheck", "gauge", "1 if the check passed the last time it ran.");
    for (const { kind, name, isLastGood } of this.#checks.values())
      out.sample(isLastGood ? 1 : 0, ["name", name, "type", kind]);
    out.family("etcd_server_healthchecks_total", "counter", "Health checks run, by result.");
    for (const { kind, name, passed, failed } of this.#checks.values()) {
      if (passed > 0) out.sample(passed, ["name", name, "status", "success", "type", kind]);
      if (failed > 0) out.sample(failed, ["name", name, "status", "error", "type", kind]);
    }
  }
}
