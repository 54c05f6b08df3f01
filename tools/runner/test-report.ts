/** Turns the events of Node's test runner into a report: a line for each process, and a short summary. */
import { inspect } from "node:util";
import type { Times } from "./test-times.ts";

/** The part of Node's event type that is used here. */
export type TestEvent = {
  readonly name: string;
  readonly file?: string | undefined;
  readonly nesting: number;
  readonly skip?: string | boolean | undefined;
  readonly details: {
    readonly duration_ms: number;
    readonly type?: string | undefined;
    readonly error?: Error & { readonly failureType?: string; readonly signal?: string | null };
  };
};

type Counts = { passed: number; failed: number; skipped: number };

const REPEATED_LINES = 20;

export type ReportOptions = {
  readonly processes: number;
  readonly print: (line: string) => void;
  /** If this is given, a skip whose reason contains none of these texts is a failure. */
  readonly expectedSkips?: readonly string[] | undefined;
};

export class TestReport {
  readonly #options: ReportOptions;
  readonly #total: Counts = noCounts();
  /** The counts by the name of the process, since the events of several processes are interleaved. */
  readonly #counts = new Map<string, Counts>();
  readonly #failures: string[] = [];
  /** The names of the skipped tests, by reason. */
  readonly #skips = new Map<string, string[]>();
  #ended = 0;

  constructor(options: ReportOptions) {
    this.#options = options;
  }

  passed(process: string, event: TestEvent): void {
    const { name, skip = false, details } = event;
    if (isFile(event)) return;
    // The tests of a skipped suite send no events, so the suite counts as one.
    if (skip !== false) this.#skip(process, name, skip === true ? "no reason" : skip);
    else if (details.type !== "suite") this.#count(process, "passed");
  }

  failed(process: string, { name, details: { error } }: TestEvent): void {
    // A suite or file that only fails because of its tests is not reported again.
    if (error?.failureType === "subtestsFailed") return;
    const cause = describeCause(error?.cause ?? error?.message ?? "failed");
    this.#fail(process, name, error?.signal ? `${cause}: its process ended with ${error.signal}` : cause);
  }

  /** Shows the output of a test: seeds, and whatever a broken test prints. */
  printed(text: string): void {
    this.#options.print(indent(text.trimEnd()));
  }

  ended(process: string, { wallMs, cpuMs }: Times): void {
    const { processes, print } = this.#options;
    const { passed, failed, skipped } = this.#counts.get(process) ?? noCounts();
    const progress = `${++this.#ended}`.padStart(`${processes}`.length);
    const more = `${failed > 0 ? `, ${failed} failed` : ""}${skipped > 0 ? `, ${skipped} skipped` : ""}`;
    const outcome = `${failed > 0 ? "FAIL" : "ok  "} ${process}: ${passed} passed${more}`;
    print(
      `[${progress}/${processes}] ${outcome} (${(wallMs / 1_000).toFixed(1)} s, CPU ${(cpuMs / 1_000).toFixed(1)} s)`,
    );
  }

  /** Prints the summary, with `notes` before the totals. Returns true if at least one test passed and none failed. */
  finish(notes: readonly string[] = []): boolean {
    const { print } = this.#options;
    const { passed, failed, skipped } = this.#total;
    for (const text of this.#failures) print(`\n${text}`);
    print("");
    for (const [reason, [first, ...more]] of this.#skips)
      print(`skipped "${first}"${more.length > 0 ? ` and ${more.length} more` : ""}: ${reason}`);
    for (const note of notes) print(note);
    if (passed + failed === 0) print(skipped === 0 ? "no test matches" : "the run fails, because no test ran");
    print(`${passed} passed, ${failed} failed, ${skipped} skipped`);
    return failed === 0 && passed > 0;
  }

  #skip(process: string, name: string, reason: string): void {
    const isExpected = this.#options.expectedSkips?.some((text) => reason.includes(text)) ?? true;
    if (!isExpected) return this.#fail(process, name, `a skip that is not expected: ${reason}`);
    this.#count(process, "skipped");
    this.#skips.set(reason, [...(this.#skips.get(reason) ?? []), name]);
  }

  /** A failure is printed at once, in case the run is interrupted. The summary repeats its first lines. */
  #fail(process: string, name: string, text: string): void {
    this.#count(process, "failed");
    const failure = `FAIL  ${name}\n${indent(`${process}\n${text}`)}`;
    this.#options.print(failure);
    this.#failures.push(failure.split("\n", REPEATED_LINES).join("\n"));
  }

  #count(process: string, what: keyof Counts): void {
    const counts = this.#counts.getOrInsertComputed(process, () => noCounts());
    counts[what]++;
    this.#total[what]++;
  }
}

function noCounts(): Counts {
  return { passed: 0, failed: 0, skipped: 0 };
}

/** Node wraps each test file in a test of its own, named after it. */
function isFile(event: TestEvent): boolean {
  return event.nesting === 0 && /\.m?js$/.test(event.name);
}

/** The error and all its causes: the error that names a seed wraps the actual failure. */
function describeCause(error: unknown): string {
  if (typeof error === "string") return error;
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
