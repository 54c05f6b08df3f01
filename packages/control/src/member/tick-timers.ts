/** Runs periodic work on the member's raft tick. Separate timers would each wake an idle process. */
import type { Timers } from "@quorate/base";

type Repeat = { readonly wake: () => void; readonly ticks: number; left: number };

export class TickTimers implements Pick<Timers, "every"> {
  readonly #timers: Pick<Timers, "every">;
  readonly #tickMs: number;
  readonly #repeats = new Set<Repeat>();

  /**
   * @param timers Real timers, used for intervals that are not a multiple of the tick.
   */
  constructor(timers: Pick<Timers, "every">, tickMs: number) {
    this.#timers = timers;
    this.#tickMs = tickMs;
  }

  /** Calls `wake` every `ms`; the first call may be up to a tick late. Returns a function that cancels it. */
  every(ms: number, wake: () => void): () => void {
    const ticks = ms / this.#tickMs;
    if (!Number.isInteger(ticks)) return this.#timers.every(ms, wake);
    // Add one tick, because part of the current tick has already passed and the first call must not come early.
    const repeat = { wake, ticks, left: ticks + 1 };
    this.#repeats.add(repeat);
    return () => void this.#repeats.delete(repeat);
  }

  tick(): void {
    for (const repeat of this.#repeats) {
      if (--repeat.left > 0) continue;
      repeat.left = repeat.ticks;
      repeat.wake();
    }
  }
}
