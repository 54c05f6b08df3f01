/**
 * Queues events for the next call of `Member.step`, and schedules that call. At most one step runs per turn of the
 * event loop, and it handles all queued events.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { MemberEvent } from "@quorate/member";
import type { Waiter } from "./ports.ts";

/** The capacity of the queue. A full queue drops peer messages. Client requests reach their own limits much earlier. */
const MAX_QUEUED_EVENTS = 262_144;
/** The running timer is replaced only if the new deadline is at least this much earlier. */
const TIMER_SLACK_MS = 0.5;

export type EventLineDeps = {
  readonly now: () => number;
  readonly timers: Pick<Timers, "after">;
  readonly schedule: (turn: () => void) => void;
  /** Returns true if the event can stay queued until another event causes a call of `step`. */
  readonly mayWait: (event: MemberEvent<Waiter>) => boolean;
  readonly step: (events: readonly MemberEvent<Waiter>[]) => void;
};

export class EventLine {
  readonly #deps: EventLineDeps;
  #events: MemberEvent<Waiter>[] = [];
  #isScheduled = false;
  /** When the next timer fires. */
  #timerDueMs = Number.POSITIVE_INFINITY;
  #cancelTimer: Cancel | undefined = undefined;
  #isClosed = false;
  readonly #turn = (): void => this.#run();

  constructor(deps: EventLineDeps) {
    this.#deps = deps;
  }

  /** Queues an event. Returns false if the queue is full or closed. */
  push(event: MemberEvent<Waiter>): boolean {
    if (this.#isClosed || this.#events.length >= MAX_QUEUED_EVENTS) return false;
    this.#events.push(event);
    if (!this.#isScheduled && !this.#deps.mayWait(event)) this.wake();
    return true;
  }

  /** Queues the result of a WAL read, even if the queue is full. That is safe as only one read runs at a time. */
  pushReply(event: MemberEvent<Waiter>): void {
    if (this.#isClosed) return;
    this.#events.push(event);
    this.wake();
  }

  /** Schedules a step for the next turn of the event loop, even if no event is queued. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.schedule(this.#turn);
  }

  /**
   * Schedules a call of `Member.step` after `ms`. If a timer is already set to fire sooner, that timer is kept. No
   * deadline is lost, because each step reports when the next step is needed.
   */
  wakeAfter(ms: number): void {
    // Node truncates a delay to whole milliseconds, which would wake the member too early.
    const wholeMs = Math.ceil(ms);
    const atMs = this.#deps.now() + ms;
    if (atMs > this.#timerDueMs - TIMER_SLACK_MS) return;
    this.#cancelTimer?.();
    this.#timerDueMs = atMs;
    this.#cancelTimer = this.#deps.timers.after(wholeMs, () => {
      this.sleep();
      this.wake();
    });
  }

  /** Cancels the timer, so that only the next event triggers a step. */
  sleep(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#timerDueMs = Number.POSITIVE_INFINITY;
  }

  /**
   * Stops stepping.
   * @returns the events that no step will take.
   */
  close(): readonly MemberEvent<Waiter>[] {
    this.#isClosed = true;
    return this.#events.splice(0);
  }

  #run(): void {
    this.#isScheduled = false;
    if (this.#isClosed) return;
    const events = this.#events;
    this.#events = [];
    this.#deps.step(events);
  }
}
