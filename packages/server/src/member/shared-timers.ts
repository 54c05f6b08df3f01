/**
 * Runs a member's long I/O timers on its raft tick. Separate timers would each wake the process, and a wake-up costs
 * more than the timer's work. A timer fires on the last tick before its due time, so it may be up to one tick early.
 *
 * Unlike `TickTimers`, these timers read the clock instead of counting ticks. An overloaded member ticks less often,
 * but its peers still expect stream heartbeats on time.
 *
 * Slowing down at rest was rejected: polls would notice failures later, and slower heartbeats caused elections.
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
