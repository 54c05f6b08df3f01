/**
 * A cached clock for hot paths: it reads the real one once per event loop callback. Work that starts and ends in one
 * callback measures as zero, so the error is at most the length of a callback.
 */

export class TurnClock {
  readonly #now: () => number;
  #nowMs = 0;
  #isFresh = false;
  readonly #expire = (): void => {
    this.#isFresh = false;
  };

  /** @param now monotonic milliseconds. */
  constructor(now: () => number) {
    this.#now = now;
  }

  now(): number {
    if (!this.#isFresh) {
      this.#nowMs = this.#now();
      this.#isFresh = true;
      void Promise.resolve().then(this.#expire);
    }
    return this.#nowMs;
  }
}
