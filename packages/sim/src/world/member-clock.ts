/**
 * The clock and the timers of one process. The clock may drift and jump forward, but never goes back. Timers wait while
 * the process is paused. Each process has a new clock.
 *
 *     world  0 ---- 100 ---- 200 ---- 300
 *     clock  0 ---- 110 ---- 220 ------------ 1330      rate 1.1, and a jump of 1000 ms between 200 and 300
 */
import { assert, type Cancel } from "@quorate/base";
import { EventQueue, type Timeline } from "./event-queue.ts";
import type { Slowness } from "./slowness.ts";

export type MemberClockOptions = {
  /** Milliseconds of this clock per millisecond of simulated time. */
  readonly rate: number;
  /** The initial reading. The default is 0. */
  readonly startMs?: number;
  /** While the process is starved, its timers fire late. */
  readonly slowness?: Slowness;
};

export class MemberClock implements Timeline {
  readonly #world: Timeline;
  readonly #rate: number;
  readonly #slowness: Slowness | undefined;
  /** The clock showed `#shownMs` when the world's time was `#atMs`. */
  #atMs: number;
  #readingMs: number;
  /** The last reading, so that rounding cannot move the clock back. */
  #floorMs: number;
  /** In this clock's time. */
  readonly #timers = new EventQueue();
  #wake: Cancel | undefined;
  #wakesAtMs = Number.POSITIVE_INFINITY;
  #isPaused = false;
  #isStopped = false;

  constructor(world: Timeline, options: MemberClockOptions) {
    assert(options.rate > 0, "the clock rate is positive");
    this.#world = world;
    this.#rate = options.rate;
    this.#slowness = options.slowness;
    this.#atMs = world.nowMs;
    this.#readingMs = options.startMs ?? 0;
    this.#floorMs = this.#readingMs;
  }

  /** Fractional milliseconds since an arbitrary start. The clock keeps running during a pause. */
  now(): number {
    const shown = this.#readingMs + (this.#world.nowMs - this.#atMs) * this.#rate;
    this.#floorMs = Math.max(this.#floorMs, shown);
    return this.#floorMs;
  }

  get nowMs(): number {
    return this.now();
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Fires once, after `ms` on this clock, or on `resume` if the process is paused by then. */
  after(ms: number, run: () => void): Cancel {
    assert(ms >= 0, "no timer fires in the past");
    return this.#set(this.now() + ms, run);
  }

  /** Fires every `ms` on this clock. Missed periods are coalesced into one firing. */
  every(ms: number, run: () => void): Cancel {
    assert(ms > 0, "the period is positive");
    let dueMs = this.now() + ms;
    const fire = (): void => {
      dueMs = dueMs + ms > this.now() ? dueMs + ms : this.now() + ms;
      cancel = this.#set(dueMs, fire);
      run();
    };
    let cancel = this.#set(dueMs, fire);
    return () => cancel();
  }

  /** No timer fires until `resume`. */
  pause(): void {
    this.#isPaused = true;
    this.#disarm();
  }

  /** Fires the overdue timers, in the order of their deadlines. */
  resume(): void {
    this.#isPaused = false;
    this.#arm();
  }

  /** Jumps forward, as after a suspension of the host. The skipped timers are due at once. */
  jump(ms: number): void {
    assert(ms >= 0, "a monotonic clock never goes back");
    this.#readingMs = this.now() + ms;
    this.#atMs = this.#world.nowMs;
    this.#floorMs = this.#readingMs;
    this.#disarm();
    this.#arm();
  }

  /** The process has exited. No timer fires again. */
  stop(): void {
    this.#isStopped = true;
    this.#disarm();
  }

  #set(dueMs: number, run: () => void): Cancel {
    const cancel = this.#timers.at(dueMs, run);
    this.#arm();
    return cancel;
  }

  /** Schedules a wake-up for the next timer, unless one is already scheduled in time. */
  #arm(): void {
    const nextMs = this.#timers.nextMs;
    if (this.#isStopped || this.#isPaused || this.#wakesAtMs <= nextMs) return;
    this.#disarm();
    this.#wakesAtMs = nextMs;
    const dueInMs = Math.max(0, (nextMs - this.now()) / this.#rate);
    const lateMs = this.#slowness?.cpuWaitMs(this.#world.nowMs + dueInMs) ?? 0;
    this.#wake = this.#world.after(dueInMs + lateMs, () => this.#fire());
  }

  #disarm(): void {
    this.#wake?.();
    this.#wake = undefined;
    this.#wakesAtMs = Number.POSITIVE_INFINITY;
  }

  /** Fires one timer per simulation event, so that other events can run between two due timers. */
  #fire(): void {
    // The conversion to simulated time and back may have lost a fraction.
    this.#floorMs = Math.max(this.now(), this.#wakesAtMs);
    this.#timers.step(this.#floorMs);
    // Rearm only now, to include the timers that the callback has set.
    this.#disarm();
    this.#arm();
  }
}
