/**
 * The clock of leases. It follows the host's monotonic clock, but skips gaps in which the host was stopped, or so late
 * that keep-alives waited unread in its sockets. A TTL is a minimum, so time may be lost but never gained.
 */
import { assert } from "@quorate/base";

export class LeaseClock {
  readonly #maxStepMs: number;
  #hostMs: number | undefined = undefined;
  #nowMs = 0;

  /** @param maxStepMs the longest gap between two clock readings that counts in full. */
  constructor(maxStepMs: number) {
    assert(maxStepMs > 0, "time passes");
    this.#maxStepMs = maxStepMs;
  }

  /** Milliseconds that have passed for leases. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Advances to the host's monotonic time. False if the host was late: confirm leadership before revoking anything. */
  advance(hostMs: number): boolean {
    const step = hostMs - (this.#hostMs ?? hostMs);
    this.#hostMs = hostMs;
    if (step <= 0) return true;
    this.#nowMs += Math.min(step, this.#maxStepMs);
    return step <= this.#maxStepMs;
  }
}
