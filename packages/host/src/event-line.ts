/**
 * Queues events for a member's next step, and schedules that step. One turn of the event loop is one step, which takes
 * everything that has arrived.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { MemberEvent } from "@quorate/member";
import type { Waiter } from "./ports.ts";

/** The limit of the queue. Peer messages beyond it are dropped; clients are refused long before. */
const MAX_QUEUED_EVENTS = 262_144;
/** A timer is not replaced by one that is earlier by less than this. */
const TIMER_SLACK_MS = 0.5;

export type EventLineDeps = {
  readonly now: () => number;
  readonly timers: Pick<Timers, "after">;
  readonly schedule: (turn: () => void) => void;
  /** Whether an event needs no step of its own. */
  readonly mayWait: (event: MemberEvent<Waiter>) => boolean;
  readonly step: (events: readonly MemberEvent<Waiter>[]) => void;
};

export class EventLine {
  readonly #deps: EventLineDeps;
  #events: MemberEvent<Waiter>[] = [];
  #isScheduled = false;
  /** When the next timer fires. */
  #alarmMs = Number.POSITIVE_INFINITY;
  #cancelAlarm: Cancel | undefined = undefined;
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

  /** Queues the reply to an effect even if the queue is full. The member has one such effect in progress at a time. */
  pushReply(event: MemberEvent<Waiter>): void {
    if (this.#isClosed) return;
    this.#events.push(event);
    this.wake();
  }

  /** Asks for a step in the next turn, with no events if there are none. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.schedule(this.#turn);
  }

  /** Keeps the earliest timer: a step that runs too early schedules another. */
  wakeAfter(ms: number): void {
    // Node truncates a delay to whole milliseconds, which would wake the member too early.
    const wholeMs = Math.ceil(ms);
    const atMs = this.#deps.now() + ms;
    if (atMs > this.#alarmMs - TIMER_SLACK_MS) return;
    this.#cancelAlarm?.();
    this.#alarmMs = atMs;
    this.#cancelAlarm = this.#deps.timers.after(wholeMs, () => {
      this.sleep();
      this.wake();
    });
  }

  /** Nothing is due: no step before the next event. */
  sleep(): void {
    this.#cancelAlarm?.();
    this.#cancelAlarm = undefined;
    this.#alarmMs = Number.POSITIVE_INFINITY;
  }

  /** Stops stepping. @returns the events that no step will take. */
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
