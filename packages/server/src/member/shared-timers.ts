/**
 * Runs a member's slow I/O timers from its raft tick, because waking the process costs more than the timers' work.
 * Unlike `TickTimers`, they measure time instead of counting ticks: an overloaded member ticks less often, but its
 * peers still expect stream heartbeats on time. A timer fires at the last tick before it is due, so it may be up to one
 * tick early.
 */
import type { Cancel, Timers } from "@quorate/base";

type Timer = { readonly wake: () => void; readonly ms: number; readonly repeats: boolean; dueMs: number };

/** A delay below this many raft ticks uses a real timer, because firing up to a tick early would be too inexact. */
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
