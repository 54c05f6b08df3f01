/**
 * Queues events for a member's next step, and schedules that step. One turn of the event loop is one step, which takes
 * everything that has arrived.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { MemberEvent } from "@quorate/member";
import type { Waiter } from "./ports.ts";

/** The limit of the queue. Peer messages beyond it are dropped; clients are refused long before. */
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

  /** Schedules `Member.step` in `ms`. An earlier timer is kept instead, because that step will request a new timer. */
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
