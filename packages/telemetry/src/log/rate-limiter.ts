/** Limits the rate of a repeating log message, and counts the suppressed ones. */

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

  /** Returns undefined if the line must be suppressed, else the number suppressed since the last one written. */
  admit(nowMs: number): number | undefined {
    if (nowMs - this.#windowStartMs >= this.#windowMs) {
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
