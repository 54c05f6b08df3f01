/**
 * Queues audit lines, and writes them to the sink (the log's file or stream) one batch at a time. The queue also holds
 * back responses until their lines are written. It has three states:
 *
 * - `ready`: the sink keeps up. Responses wait for their lines.
 * - `blocked`: a batch has been slow. Responses wait only in strict mode.
 * - `failing`: a batch is overdue, or the sink has reported an error. No response waits. In strict mode the responses
 *   become errors.
 *
 * The queue returns to `ready` when a batch is written quickly, or when nothing is left to write.
 */
import { type Cancel, fail, type Logger, type Timers } from "@quorate/base";
import type { Status } from "../call/statuses.ts";
import { AUDIT_FAILURE } from "./outcome.ts";

/** The capacity of the queue, in characters. */
export const MAX_QUEUED: number = 8 * 1024 * 1024;
/** Queued lines are joined at this size, since one string takes much less memory than its pieces. */
const CHUNK = 128 * 1024;
/**
 * A batch counts as slow after `SLOW_MS` plus `SLOW_GRACE_MS`. Each delay has its own timer. If the event loop stalls,
 * the first timer can fire although the write has finished. The second timer gives the sink time to report that write.
 */
const SLOW_MS = 200;
const SLOW_GRACE_MS = 50;
const OVERDUE_MS = 3_000;

export interface AuditSink {
  /**
   * Writes whole lines, retrying until it succeeds, and then calls `written` asynchronously.
   * @param failing receives the errors of failed attempts.
   */
  write(lines: string, written: () => void, failing: (reason: string) => void): void;
}

/** The audit log's figures for metrics. */
export type AuditCounts = { written: number; dropped: number; isBlocked: boolean };

export type AuditQueueDeps = {
  readonly sink: AuditSink;
  readonly timers: Pick<Timers, "after">;
  /** Runs the callback when the current batch of work is done. */
  readonly defer: (callback: () => void) => void;
  readonly logger: Pick<Logger, "info" | "warn">;
};

type Release = (failure: Status | undefined) => void;
type Batch = { readonly records: number; readonly size: number; held: Release[]; isSlow: boolean };

export class AuditQueue {
  readonly counts: AuditCounts = { written: 0, dropped: 0, isBlocked: false };
  /** The OS error code of the current write failure, such as ENOSPC. Unlike the error message, it reveals no path. */
  errorCode: string | undefined = undefined;
  /** Called after each batch, before the next one begins. */
  onWritten: (() => void) | undefined = undefined;
  readonly #isStrict: boolean;
  readonly #deps: AuditQueueDeps;
  #state: "ready" | "blocked" | "failing" = "ready";
  #chunks: string[] = [];
  #lines: string[] = [];
  #linesSize = 0;
  /** Holds the size of `#chunks` and `#lines` together. */
  #size = 0;
  #records = 0;
  /** The responses that wait for the queued lines. There is at most one for each open call. */
  #held: Release[] = [];
  #writing: Batch | undefined = undefined;
  #isScheduled = false;
  #cancelTimer: Cancel | undefined = undefined;

  constructor(isStrict: boolean, deps: AuditQueueDeps) {
    this.#isStrict = isStrict;
    this.#deps = deps;
  }

  /** The characters that are not written yet. */
  get size(): number {
    return this.#size + (this.#writing?.size ?? 0);
  }

  get unwrittenRecords(): number {
    return this.#records + (this.#writing?.records ?? 0);
  }

  /** @param records the number of records in the line: 0 for a marker such as `Audit.Start`. */
  add(line: string, records: number): void {
    this.#lines.push(line);
    this.#records += records;
    this.#size += line.length;
    this.#linesSize += line.length;
    if (this.#linesSize >= CHUNK) this.#joinLines();
    if (this.#writing !== undefined || this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.defer(() => {
      this.#isScheduled = false;
      this.#writeNext();
    });
  }

  /** Calls `release` once the line that was just added is written, or when the queue stops waiting for the sink. */
  hold(release: Release): void {
    if (this.#state === "ready" || (this.#state === "blocked" && this.#isStrict)) this.#held.push(release);
    else release(this.#isStrict ? AUDIT_FAILURE : undefined);
  }

  /** Stops waiting for unwritten lines, and releases all held responses. */
  stop(): void {
    this.#cancelTimer?.();
    this.#releaseAll();
  }

  #joinLines(): void {
    this.#chunks.push(this.#lines.join(""));
    this.#lines = [];
    this.#linesSize = 0;
  }

  #writeNext(): void {
    if (this.#writing !== undefined || this.#size === 0) return;
    const { sink, timers } = this.#deps;
    this.#joinLines();
    const lines = this.#chunks.join("");
    const batch: Batch = { records: this.#records, size: this.#size, held: this.#held, isSlow: false };
    this.#writing = batch;
    this.#chunks = [];
    this.#held = [];
    this.#size = 0;
    this.#records = 0;
    this.#cancelTimer = timers.after(SLOW_MS, () => {
      this.#cancelTimer = timers.after(SLOW_GRACE_MS, () => this.#slow(batch));
    });
    sink.write(
      lines,
      () => this.#written(),
      (reason) => this.#fail(reason),
    );
  }

  #slow(batch: Batch): void {
    const { timers, logger } = this.#deps;
    batch.isSlow = true;
    this.#cancelTimer = timers.after(OVERDUE_MS, () => this.#fail(`a write has taken more than ${OVERDUE_MS} ms`));
    if (this.#state !== "ready") return;
    this.#enter("blocked");
    logger.warn(`the audit log is blocked; ${this.#consequence}`);
    if (!this.#isStrict) this.#releaseAll();
  }

  #fail(reason: string): void {
    if (this.#state === "failing") return;
    this.#enter("failing");
    this.errorCode = /^E[A-Z]+\b/.exec(reason)?.[0];
    this.#deps.logger.warn(`the audit log cannot be written: ${reason}; ${this.#consequence}`);
    this.#releaseAll();
  }

  #written(): void {
    const batch = this.#writing ?? fail("a batch is being written");
    this.#cancelTimer?.();
    this.#writing = undefined;
    this.counts.written += batch.records;
    if (this.#state !== "ready" && (!batch.isSlow || this.#size === 0)) {
      this.#enter("ready");
      this.#deps.logger.info("the audit log is being written again");
    }
    this.onWritten?.();
    this.#writeNext();
    for (const release of batch.held) release(undefined);
  }

  #enter(state: "ready" | "blocked" | "failing"): void {
    this.#state = state;
    this.errorCode = undefined;
    this.counts.isBlocked = state !== "ready";
  }

  get #consequence(): string {
    return this.#isStrict ? "changes are refused" : "responses do not wait for their records";
  }

  #releaseAll(): void {
    const held = [...(this.#writing?.held.splice(0) ?? []), ...this.#held.splice(0)];
    for (const release of held) release(this.#isStrict ? AUDIT_FAILURE : undefined);
  }
}
