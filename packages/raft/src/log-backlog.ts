/**
 * Tracks how far the disk is behind raft. A member whose disk hangs should stop sending, heartbeats included, so that a
 * member with a working disk becomes leader.
 */
import type { Append } from "./append-line.ts";

/** Once this many log writes are in flight, it is faster to wait and combine further entries into larger writes. */
const MAX_APPENDS = 64;
/**
 * The disk counts as stuck after this many election timeouts without progress. A shorter delay is tolerated, because
 * the followers can commit without the leader's disk, whereas an election would stall all writes.
 */
const STUCK_AFTER_TIMEOUTS = 3;

export class LogBacklog {
  readonly #maxIdleTicks: number;
  #appends = 0;
  #idleTicks = 0;

  constructor(electionTicks: number) {
    this.#maxIdleTicks = STUCK_AFTER_TIMEOUTS * electionTicks;
  }

  /**
   * Call this for each write to the log. A write of only the commit index is not counted, because `AppendLine` does not
   * report its completion.
   */
  add(append: Append): void {
    if (isReported(append)) this.#appends++;
  }

  /** Call this when an append is durable. */
  remove(append: Append): void {
    if (isReported(append)) this.#appends--;
    this.#idleTicks = 0;
  }

  tick(): void {
    if (this.#appends > 0) this.#idleTicks++;
  }

  /** The number of ticks for which appends have been pending without any becoming durable. */
  get idleTicks(): number {
    return this.#appends > 0 ? this.#idleTicks : 0;
  }

  get isLong(): boolean {
    return this.#appends >= MAX_APPENDS;
  }

  /** True if the disk hangs: appends are pending, and none became durable for several election timeouts. */
  get isStuck(): boolean {
    return this.#appends > 0 && this.#idleTicks >= this.#maxIdleTicks;
  }
}

/**
 * Returns true if `AppendLine` reports when this append completes. An append with only a commit index is not reported.
 */
function isReported({ entries, mustSync, responses }: Append): boolean {
  return mustSync || entries.length > 0 || responses.length > 0;
}
