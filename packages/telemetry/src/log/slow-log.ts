/** etcd's warnings about slow applies, syncs and requests, at a limited rate. */
import { formatGoDuration } from "@quorate/flags";
import type { LogFields, StructuredLogger } from "./logger.ts";
import { warnOrCount } from "./rate-limiter.ts";
import { WarningLimiter } from "./warning-limiter.ts";

/** Each kind of warning is logged at most this often in `WINDOW_MS`. More lines would only add load to a slow disk. */
const MAX_LINES = 10;
const WINDOW_MS = 1_000;
/** A slower WAL sync is logged (etcd: warnSyncDuration). */
const SYNC_MS = 1_000;

export type SlowLimits = {
  /** --warning-apply-duration. */
  readonly applyMs: number;
  /** --warning-unary-request-duration. */
  readonly unaryMs: number;
};

export class SlowLog {
  readonly #limits: SlowLimits;
  readonly #logger: StructuredLogger;
  readonly #limiter = new WarningLimiter(MAX_LINES, WINDOW_MS);

  constructor(limits: SlowLimits, logger: StructuredLogger) {
    this.#limits = limits;
    this.#logger = logger;
  }

  /** Reports a batch of applied entries. Returns true if it was slow. */
  applied(entries: number, tookMs: number, nowMs: number): boolean {
    const { applyMs } = this.#limits;
    if (tookMs <= applyMs) return false;
    this.#warn(nowMs, "apply request took too long", {
      took: formatGoDuration(tookMs),
      "expected-duration": formatGoDuration(applyMs),
      entries,
    });
    return true;
  }

  /** Reports a WAL sync. */
  synced(tookMs: number, nowMs: number): void {
    if (tookMs <= SYNC_MS) return;
    this.#warn(nowMs, "slow fdatasync", {
      took: formatGoDuration(tookMs),
      "expected-duration": formatGoDuration(SYNC_MS),
    });
  }

  /** Reports a completed unary call. */
  callHandled(path: string, tookMs: number, nowMs: number): void {
    const { unaryMs } = this.#limits;
    if (tookMs <= unaryMs) return;
    this.#warn(nowMs, "request stats", {
      "time spent": formatGoDuration(tookMs),
      "response type": path,
    });
  }

  #warn(nowMs: number, line: string, fields: LogFields): void {
    const suppressed = this.#limiter.admit(line, fields, nowMs);
    warnOrCount(this.#logger, suppressed !== undefined, line, suppressed ? { ...fields, suppressed } : fields);
  }
}
