/**
 * A clock that leaves out the time for which this process was starved of CPU, so that a test can check a time limit on
 * a loaded machine. It advances by ticks, and a late tick counts no more than a punctual one.
 */
const TICK_MS = 5;
/** The most that a timer is late on an idle machine. */
const LATE_MS = 2;

export class GivenTime {
  #ms = 0;
  #lastMs: number = performance.now();
  readonly #timer: NodeJS.Timeout;

  constructor() {
    this.#timer = setInterval(() => {
      const nowMs = performance.now();
      this.#ms += Math.min(nowMs - this.#lastMs, TICK_MS + LATE_MS);
      this.#lastMs = nowMs;
    }, TICK_MS);
  }

  now(): number {
    return this.#ms;
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
