/**
 * A cached clock for hot paths. It reads the real clock only once per event loop callback, so it can lag by the length
 * of that callback. Work that starts and ends within one callback appears to take no time.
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
