/** Turns the events of Node's test runner into a report: a line per suite, slowest files, skips, failures, totals. */
import { inspect } from "node:util";

/** The part of Node's event type that is used here. */
export type TestEvent = {
  readonly name: string;
  readonly nesting: number;
  readonly file?: string | undefined;
  readonly skip?: string | boolean | undefined;
  readonly details: {
    readonly duration_ms: number;
    readonly type?: string | undefined;
    readonly error?: Error & { readonly failureType?: string };
  };
};

type Counts = { passed: number; failed: number; skipped: number };

const SLOWEST_FILES = 10;

export class TestReport {
  readonly #nameOf: (file: string) => string;
  readonly #print: (line: string) => void;
  readonly #total: Counts = { passed: 0, failed: 0, skipped: 0 };
  readonly #failures: string[] = [];
  readonly #skips: { readonly name: string; readonly reason: string }[] = [];
  /** Counts of the suites that are still open, by test file: the events of several files are interleaved. */
  readonly #open = new Map<string, Counts>();
  /** Milliseconds by test file: the sum of its outermost suites, because several files may share a process. */
  readonly #durations = new Map<string, number>();

  constructor(nameOf: (file: string) => string, print: (line: string) => void) {
    this.#nameOf = nameOf;
    this.#print = print;
  }

  passed(event: TestEvent): void {
    if (isFile(event)) return;
    const skipped = event.skip !== undefined && event.skip !== false;
    // The tests of a skipped suite send no events, so the suite counts as one.
    if (event.details.type === "suite" && !skipped) return this.#closeSuite(event);
    this.#count(event, skipped ? "skipped" : "passed");
    if (skipped) this.#skips.push({ name: event.name, reason: event.skip === true ? "no reason" : event.skip });
    if (event.nesting === 0) this.#closeSuite(event);
  }

  failed(event: TestEvent): void {
    const { error, type } = event.details;
    // A suite or file that only fails because of its tests is not reported again.
    const own = error?.failureType !== "subtestsFailed";
    if (own) {
      this.#count(event, "failed");
      const text = describeCause(error?.cause ?? error?.message ?? "failed");
      this.#failures.push(`FAIL  ${event.name}\n      ${event.file ?? ""}\n${indent(text)}`);
      this.#print(`FAIL  ${event.name}`);
    }
    if (type === "suite" || event.nesting === 0) this.#closeSuite(event);
  }

  /** A file that was not run counts as one test. */
  skippedFile(file: string, reason: string): void {
    this.#total.skipped++;
    this.#skips.push({ name: this.#nameOf(file), reason });
  }

  /** Output of a test: seeds, and whatever a broken test prints. */
  printed(text: string): void {
    for (const line of text.trimEnd().split("\n")) this.#print(`      ${line}`);
  }

  /**
   * Prints the summary. Returns true if at least one test passed and none failed. With `expectedSkips`, a skip whose
   * reason contains none of those texts is a failure.
   */
  finish(expectedSkips?: readonly string[]): boolean {
    this.#printSlowest();
    for (const { name, reason } of this.#skips) {
      this.#print(`skipped: ${name} (${reason})`);
      if (expectedSkips === undefined || expectedSkips.some((text) => reason.includes(text))) continue;
      this.#total.skipped--;
      this.#total.failed++;
      this.#failures.push(`FAIL  ${name}\n      a skip that is not expected: ${reason}`);
    }
    const { passed, failed, skipped } = this.#total;
    for (const text of this.#failures) this.#print(`\n${text}`);
    if (passed + failed === 0) this.#print("no test matches");
    this.#print(`\n${passed} passed, ${failed} failed, ${skipped} skipped`);
    return failed === 0 && passed > 0;
  }

  #printSlowest(): void {
    if (this.#durations.size <= SLOWEST_FILES) return;
    const slowest = [...this.#durations].sort(([, a], [, b]) => b - a).slice(0, SLOWEST_FILES);
    this.#print("\nslowest files:");
    for (const [file, ms] of slowest) this.#print(`${(ms / 1_000).toFixed(1).padStart(6)} s  ${this.#nameOf(file)}`);
  }

  #count(event: TestEvent, what: keyof Counts): void {
    const key = event.file ?? "";
    const counts = this.#open.get(key) ?? { passed: 0, failed: 0, skipped: 0 };
    counts[what]++;
    this.#open.set(key, counts);
    this.#total[what]++;
  }

  /** Only outermost suites get a line. */
  #closeSuite(event: TestEvent): void {
    if (event.nesting > 0) return;
    const key = event.file ?? "";
    const counts = this.#open.get(key);
    if (counts === undefined) return;
    this.#open.delete(key);
    this.#durations.set(key, (this.#durations.get(key) ?? 0) + event.details.duration_ms);
    const { passed, failed, skipped } = counts;
    const more = `${failed > 0 ? `, ${failed} failed` : ""}${skipped > 0 ? `, ${skipped} skipped` : ""}`;
    const time = `${Math.round(event.details.duration_ms)} ms`;
    this.#print(`${failed > 0 ? "FAIL" : "ok  "}  ${event.name}: ${passed} passed${more} (${time})`);
  }
}

/** Node wraps each test file in a test of its own, named after it. */
function isFile(event: TestEvent): boolean {
  return event.nesting === 0 && event.name.endsWith(".js");
}

/** The error and all its causes: the error that names a seed wraps the actual failure. */
function describeCause(error: unknown): string {
  if (!(error instanceof Error)) return inspect(error);
  const text = typeof error.stack === "string" ? error.stack : inspect(error);
  return error.cause === undefined ? text : `${text}\ncaused by: ${describeCause(error.cause)}`;
}

function indent(text: string): string {
  return text
    .split("\n")
    .map((line) => `      ${line}`)
    .join("\n");
}
