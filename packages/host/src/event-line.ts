/**
 * Events on their way to the next step of a member. One turn of the event loop is one step: everything that arrives in a turn is taken together. It
 * owns the queue and when the next step comes.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { MemberEvent } from "@quorate/member";
import type { Waiter } from "./ports.ts";

/** Events that may wait for a turn. Peers drop what finds no room; clients are refused long before. */
const MAX_QUEUED_EVENTS = 262_144;
/** A timer is not replaced by one that is earlier by less than this. */
const TIMER_SLACK_MS = 0.5;

export type EventLineDeps = {
  readonly now: () => number;
  readonly timers: Pick<Timers, "after">;
  readonly schedule: (turn: () => void) => void;
  readonly step: (events: readonly MemberEvent<Waiter>[]) => void;
};

export class EventLine {
  readonly #deps: EventLineDeps;
  #events: MemberEvent<Waiter>[] = [];
  #isScheduled = false;
  /** When the next alarm goes off. */
  #alarmMs = Number.POSITIVE_INFINITY;
  #cancelAlarm: Cancel | undefined = undefined;
  #isClosed = false;
  readonly #turn = (): void => this.#run();

  constructor(deps: EventLineDeps) {
    this.#deps = deps;
  }

  /** Something happened. False where it finds no room, or the line is closed. */
  push(event: MemberEvent<Waiter>): boolean {
    if (this.#isClosed || this.#events.length >= MAX_QUEUED_EVENTS) return false;
    this.#events.push(event);
    this.wake();
    return true;
  }

  /** Asks for a step in the next turn, with no events if there are none. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.schedule(this.#turn);
  }

  /** No alarm behind one that is set: a step that it finds too early asks for another. */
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

  /** No more steps. @returns what no step will take. */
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
