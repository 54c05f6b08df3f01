/**
 * Collects the results of `check perf`, and grades them against etcdctl's limits. The report uses etcdctl's wording,
 * because scripts search for it.
 */

const MIN_SHARE_OF_RATE = 0.9;
const MAX_SLOWEST_SECONDS = 0.5;
const MAX_DEVIATION_SECONDS = 0.1;
/** At most this many distinct error messages are listed. The rest are counted as "other errors". */
const MAX_REASONS = 20;

export class PerfTally {
  readonly #errors = new Map<string, number>();
  #count = 0;
  #sum = 0;
  #sumOfSquares = 0;
  #slowest = 0;

  addSuccess(seconds: number): void {
    this.#count++;
    this.#sum += seconds;
    this.#sumOfSquares += seconds ** 2;
    this.#slowest = Math.max(this.#slowest, seconds);
  }

  addFailure(reason: string): void {
    const key = this.#errors.has(reason) || this.#errors.size < MAX_REASONS ? reason : "other errors";
    this.#errors.set(key, (this.#errors.get(key) ?? 0) + 1);
  }

  /** Returns the report of a run that took `seconds`. Its last line is PASS or FAIL. */
  report(wantedRate: number, seconds: number): string[] {
    const rate = this.#count / seconds;
    const count = Math.max(1, this.#count);
    const deviation = Math.sqrt(Math.max(0, this.#sumOfSquares / count - (this.#sum / count) ** 2));
    const throughput = rate > wantedRate * MIN_SHARE_OF_RATE ? "PASS: Throughput is" : "FAIL: Throughput too low:";
    const slowest =
      this.#slowest > MAX_SLOWEST_SECONDS ? "Slowest request took too long:" : "PASS: Slowest request took";
    const spread = deviation > MAX_DEVIATION_SECONDS ? "Stddev too high:" : "PASS: Stddev is";
    const lines = [
      ...(this.#errors.size > 0 ? ["FAIL: too many errors"] : []),
      ...Array.from(this.#errors, ([reason, times]) => `FAIL: ERROR(${reason}) -> ${times}`),
      `${throughput} ${Math.round(rate)} writes/s`,
      `${slowest} ${this.#slowest.toFixed(6)}s`,
      `${spread} ${deviation.toFixed(6)}s`,
    ];
    return [...lines, lines.every((line) => line.startsWith("PASS")) ? "PASS" : "FAIL"];
  }
}
