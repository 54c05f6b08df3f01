/**
 * Runs the slow timers of a member's I/O with its tick, because waking the process costs more than their work. Unlike
 * the policies' `TickTimers`, these follow the clock: an overloaded member ticks less often, but its peers still expect
 * the heartbeats of its streams in time. A timer fires at the last tick before it is due, so it may be early by less
 * than a tick.
 */
import type { Cancel, Timers } from "@quorate/base";

type Timer = { readonly wake: () => void; readonly ms: number; readonly repeats: boolean; dueMs: number };

/** A shorter timer gets one of its own, since a tick would be too large a part of it. */
const MIN_TICKS = 4;

export class SharedTimers implements Pick<Timers, "after" | "every"> {
  readonly #own: Pick<Timers, "after" | "every">;
  readonly #tickMs: number;
  readonly #now: () => number;
  readonly #timers = new Set<Timer>();

  /** @param own the timers for short delays. */
  constructor(own: Pick<Timers, "after" | "every">, tickMs: number, now: () => number) {
    this.#own = own;
    this.#tickMs = tickMs;
    this.#now = now;
  }

  after(ms: number, wake: () => void): Cancel {
    return ms < MIN_TICKS * this.#tickMs ? this.#own.after(ms, wake) : this.#add(ms, wake, false);
  }

  every(ms: number, wake: () => void): Cancel {
    return ms < MIN_TICKS * this.#tickMs ? this.#own.every(ms, wake) : this.#add(ms, wake, true);
  }

  tick(nowMs: number): void {
    for (const timer of this.#timers) {
      if (timer.dueMs >= nowMs + this.#tickMs) continue;
      if (timer.repeats) timer.dueMs = nowMs + timer.ms;
      else this.#timers.delete(timer);
      timer.wake();
    }
  }

  #add(ms: number, wake: () => void, repeats: boolean): Cancel {
    const timer = { wake, ms, repeats, dueMs: this.#now() + ms };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }
}
