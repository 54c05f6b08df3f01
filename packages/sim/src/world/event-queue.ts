/**
 * The event queue of a simulation, ordered by time and then by insertion. Simulated time advances only when the queue
 * is stepped.
 */
import { assert, type Cancel } from "@quorate/base";

type Scheduled = { readonly ms: number; readonly seq: number; run: (() => void) | undefined };

/** Simulated time and timers. */
export interface Timeline {
  /** Fractional milliseconds since the start of the simulation. */
  readonly nowMs: number;
  /** Schedules `run` in `ms`, after the events that are already scheduled for that time. */
  after(ms: number, run: () => void): Cancel;
}

/** The limit of pending events. Only a bug reaches it. */
const MAX_SCHEDULED = 1_000_000;

export class EventQueue implements Timeline {
  #nowMs = 0;
  #seq = 0;
  #eventCount = 0;
  /** A binary min-heap. */
  readonly #heap: Scheduled[] = [];

  get nowMs(): number {
    return this.#nowMs;
  }

  /** How many events have run. */
  get eventCount(): number {
    return this.#eventCount;
  }

  /** The time of the next event, or Infinity. */
  get nextMs(): number {
    while (this.#heap[0] !== undefined && this.#heap[0].run === undefined) this.#pop();
    return this.#heap[0]?.ms ?? Number.POSITIVE_INFINITY;
  }

  after(ms: number, run: () => void): Cancel {
    assert(ms >= 0, "an event is not scheduled in the past");
    return this.at(this.#nowMs + ms, run);
  }

  /** Schedules `run` at a time that is not in the past. */
  at(ms: number, run: () => void): Cancel {
    assert(this.#heap.length < MAX_SCHEDULED, "the queue stays below MAX_SCHEDULED events");
    const scheduled: Scheduled = { ms, seq: this.#seq++, run };
    this.#push(scheduled);
    return () => {
      scheduled.run = undefined;
    };
  }

  /** Runs the next event. If none is due by `untilMs`, advances to that time and returns false. */
  step(untilMs: number): boolean {
    if (this.nextMs > untilMs) {
      this.#nowMs = Math.max(this.#nowMs, untilMs);
      return false;
    }
    const { ms, run } = this.#heap[0]!;
    this.#pop();
    this.#nowMs = ms;
    this.#eventCount++;
    run?.();
    return true;
  }

  /** Runs all events that are due by `untilMs`, and advances to that time. */
  runTo(untilMs: number): void {
    while (this.step(untilMs));
  }

  runFor(ms: number): void {
    this.runTo(this.#nowMs + ms);
  }

  #push(scheduled: Scheduled): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(scheduled);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(scheduled, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = scheduled;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Scheduled, b: Scheduled): boolean {
  return a.ms < b.ms || (a.ms === b.ms && a.seq < b.seq);
}
