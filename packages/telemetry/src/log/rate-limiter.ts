/** Limits the rate of a repeating log message, and counts the lines that it suppresses. */
import type { LogFields, StructuredLogger } from "./logger.ts";

/** Logs a warning if `isAdmitted`. Otherwise it is only counted, for the member's recent warnings. */
export function warnOrCount(
  logger: Pick<StructuredLogger, "warn" | "countRepeat">,
  isAdmitted: boolean,
  line: string,
  fields: LogFields,
): void {
  if (isAdmitted) logger.warn(line, fields);
  else logger.countRepeat?.(line, fields);
}

export class RateLimiter {
  readonly #maxLines: number;
  readonly #windowMs: number;
  #windowStartMs = Number.NEGATIVE_INFINITY;
  #written = 0;
  #suppressed = 0;

  /** At most `maxLines` in `windowMs`. */
  constructor(maxLines: number, windowMs: number) {
    this.#maxLines = maxLines;
    this.#windowMs = windowMs;
  }

  hasWindowEnded(nowMs: number): boolean {
    return nowMs - this.#windowStartMs >= this.#windowMs;
  }

  /** Returns undefined to suppress the line. Otherwise returns how many lines were suppressed just before this line. */
  admit(nowMs: number): number | undefined {
    if (this.hasWindowEnded(nowMs)) {
      this.#windowStartMs = nowMs;
      this.#written = 0;
    }
    if (this.#written === this.#maxLines) {
      this.#suppressed++;
      return undefined;
    }
    this.#written++;
    const suppressed = this.#suppressed;
    this.#suppressed = 0;
    return suppressed;
  }
}
