/**
 * Spaces out the snapshots for a follower that keeps failing to receive them, as it does when its disk is full. Raft
 * would try again after each heartbeat, and keep the link and both disks busy for nothing.
 */

/** The pause begins after this many failures in a row, and doubles with each further one. */
const FREE_FAILURES = 2;
const MAX_PAUSE_TICKS = 50;

export class TransferPauses {
  readonly #followers = new Map<bigint, { readonly failures: number; readonly untilTick: number }>();
  #ticks = 0;

  isPaused(follower: bigint): boolean {
    return this.#ticks < (this.#followers.get(follower)?.untilTick ?? 0);
  }

  ended(follower: bigint, outcome: "finish" | "failure"): void {
    if (outcome === "finish") return void this.#followers.delete(follower);
    const failures = (this.#followers.get(follower)?.failures ?? 0) + 1;
    const pause = failures > FREE_FAILURES ? Math.min(2 ** (failures - 1), MAX_PAUSE_TICKS) : 0;
    this.#followers.set(follower, { failures, untilTick: this.#ticks + pause });
  }

  tick(): void {
    this.#ticks++;
  }
}
