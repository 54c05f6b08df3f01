/**
 * The clock of one member's process: it drifts, it jumps ahead, it never goes back, and while the process stands still its timers wait. It
 * owns the timers of that process, and nothing else of it. A new process has a new clock.
 *
 *     world  0 ---- 100 ---- 200 ---- 300
 *     clock  0 ---- 110 ---- 220 ------------ 1330      rate 1.1, and a jump of 1000 ms between 200 and 300
 */
import { assert, type Cancel } from "@quorate/base";
import { EventQueue, type Timeline } from "./event-queue.ts";
import type { Slowness } from "./slowness.ts";

export type MemberClockOptions = {
  /** Milliseconds of this clock in one of the world's. */
  readonly rate: number;
  /** What it shows at first; 0 without it. */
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
  #shownMs: number;
  /** What was shown last: rounding must not take it back. */
  #floorMs: number;
  /** In this clock's time. */
  readonly #timers = new EventQueue();
  #wake: Cancel | undefined;
  #wakesAtMs = Number.POSITIVE_INFINITY;
  #isPaused = false;
  #isStopped = false;

  constructor(world: Timeline, options: MemberClockOptions) {
    assert(options.rate > 0, "time goes on");
    this.#world = world;
    this.#rate = options.rate;
    this.#slowness = options.slowness;
    this.#atMs = world.nowMs;
    this.#shownMs = options.startMs ?? 0;
    this.#floorMs = this.#shownMs;
  }

  /** Milliseconds since an arbitrary start, with a fraction; it goes on while the process stands still. */
  now(): number {
    const shown = this.#shownMs + (this.#world.nowMs - this.#atMs) * this.#rate;
    this.#floorMs = Math.max(this.#floorMs, shown);
    return this.#floorMs;
  }

  get nowMs(): number {
    return this.now();
  }

  /** Whether the process stands still. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Fires once, `ms` of this clock from now or, if the process stands still then, when it goes on. */
  after(ms: number, run: () => void): Cancel {
    assert(ms >= 0, "no timer fires in the past");
    return this.#set(this.now() + ms, run);
  }

  /** Fires every `ms` of this clock. What was missed is not made up for: one firing stands for all of them. */
  every(ms: number, run: () => void): Cancel {
    assert(ms > 0, "a period takes time");
    let dueMs = this.now() + ms;
    const fire = (): void => {
      dueMs = dueMs + ms > this.now() ? dueMs + ms : this.now() + ms;
      cancel = this.#set(dueMs, fire);
      run();
    };
    let cancel = this.#set(dueMs, fire);
    return () => cancel();
  }

  /** The process stands still: no timer fires. */
  pause(): void {
    this.#isPaused = true;
    this.#disarm();
  }

  /** The process goes on: timers that are due fire now, in the order in which they were due. */
  resume(): void {
    this.#isPaused = false;
    this.#arm();
  }

  /** Skips time, as when the host stood still: timers on the way are due now. */
  jump(ms: number): void {
    assert(ms >= 0, "a monotonic clock never goes back");
    this.#shownMs = this.now() + ms;
    this.#atMs = this.#world.nowMs;
    this.#floorMs = this.#shownMs;
    this.#disarm();
    this.#arm();
  }

  /** The process has ended: nothing fires any more. */
  stop(): void {
    this.#isStopped = true;
    this.#disarm();
  }

  #set(dueMs: number, run: () => void): Cancel {
    const cancel = this.#timers.at(dueMs, run);
    this.#arm();
    return cancel;
  }

  /** Plans the next firing, unless one is planned that is as early. */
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

  /** One timer in one event of the world: others may happen between two that are due. */
  #fire(): void {
    // The way through the world's time may have lost a fraction.
    this.#floorMs = Math.max(this.now(), this.#wakesAtMs);
    this.#timers.step(this.#floorMs);
    // Not before: what the timer sets counts, too, for the next firing.
    this.#disarm();
    this.#arm();
  }
}
