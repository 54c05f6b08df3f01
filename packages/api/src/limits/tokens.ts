/**
 * A token bucket whose balance may become negative. A negative balance is a debt, which the refill repays over time.
 */

const MS = 1_000;
/** A shortfall of tokens below this amount is a rounding error, and causes no wait. */
const EPSILON = 1e-6;

export class Tokens {
  #perMs = 0;
  #capacity = Number.POSITIVE_INFINITY;
  #balance = Number.POSITIVE_INFINITY;
  #updatedMs: number;

  /** Starts full. */
  constructor(perSecond: number, burstMs: number, nowMs: number) {
    this.#updatedMs = nowMs;
    this.setRate(perSecond, burstMs, nowMs);
  }

  get capacity(): number {
    return this.#capacity;
  }

  /**
   * Changes the rate, and keeps the balance or debt.
   * @param perSecond Infinity for no limit.
   */
  setRate(perSecond: number, burstMs: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#perMs = perSecond / MS;
    this.#capacity = Math.max(1, this.#perMs * burstMs);
    this.#balance = Number.isFinite(perSecond) ? Math.min(this.#balance, this.#capacity) : Number.POSITIVE_INFINITY;
  }

  /** The time until `amount` may be taken. An amount above the capacity needs only a full bucket. */
  waitMs(amount: number, nowMs: number): number {
    this.#refill(nowMs);
    if (this.#balance === Number.POSITIVE_INFINITY) return 0;
    const missing = Math.min(amount, this.#capacity) - this.#balance;
    return missing > EPSILON ? missing / this.#perMs : 0;
  }

  /** The time in which `amount` accrues. */
  durationMs(amount: number): number {
    return amount / this.#perMs;
  }

  /** A negative amount is a refund. */
  take(amount: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#balance = Math.min(this.#capacity, this.#balance - amount);
  }

  #refill(nowMs: number): void {
    if (nowMs <= this.#updatedMs) return;
    this.#balance = Math.min(this.#capacity, this.#balance + (nowMs - this.#updatedMs) * this.#perMs);
    this.#updatedMs = nowMs;
  }
}
