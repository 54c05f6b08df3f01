/**
 * The clock by which leases expire. It follows the monotonic clock, but skips long gaps between two readings. During
 * such a gap the process was paused or overloaded, so keep-alives may be waiting unread in its sockets. A TTL is a
 * minimum, so this clock may run slow but never fast.
 */
import { assert } from "@quorate/base";

export class LeaseClock {
  readonly #maxStepMs: number;
  #hostMs: number | undefined = undefined;
  #nowMs = 0;

  /**
   * @param maxStepMs the longest gap between two clock readings that counts in full.
   */
  constructor(maxStepMs: number) {
    assert(maxStepMs > 0, "time passes");
    this.#maxStepMs = maxStepMs;
  }

  /** The current time on this clock, in milliseconds. It starts at 0, and leaves out long pauses of the process. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Advances to the given monotonic time. Returns false if the gap since the last call was too long. The caller must
   * then confirm that it is still the leader before it revokes any lease.
   */
  advance(hostMs: number): boolean {
    const step = hostMs - (this.#hostMs ?? hostMs);
    this.#hostMs = hostMs;
    if (step <= 0) return true;
    this.#nowMs += Math.min(step, this.#maxStepMs);
    return step <= this.#maxStepMs;
  }
}
