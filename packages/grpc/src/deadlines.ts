/**
 * A timer wheel for the deadlines of many calls: a ring of slots, each with the deadlines of one short interval. Nearly
 * every call ends before its deadline, so adding and removing a deadline is made cheap. A deadline fires at most one
 * interval (SLOT_MS) late.
 */
import { assert } from "@quorate/base";

/** The time that one slot of the wheel covers, in milliseconds. */
export const SLOT_MS = 8;
const SLOTS = 512;

/** An entry of the wheel. Only `Deadlines` may modify `next`, `previous` and `slot`. */
export type Deadline = {
  /** When it is due, in monotonic milliseconds. */
  dueAtMs: number;
  readonly onDue: () => void;
  next: Deadline | undefined;
  previous: Deadline | undefined;
  slot: number;
};

export function newDeadline(dueAtMs: number, onDue: () => void): Deadline {
  return { dueAtMs, onDue, next: undefined, previous: undefined, slot: -1 };
}

export class Deadlines {
  readonly #heads: (Deadline | undefined)[] = new Array(SLOTS).fill(undefined);
  #count = 0;
  /** The time up to which all due deadlines have fired, in units of SLOT_MS. */
  #tick: number;

  constructor(nowMs: number) {
    this.#tick = Math.floor(nowMs / SLOT_MS);
  }

  /** The number of pending deadlines. The timer that calls `advance` runs only while there are any. */
  get count(): number {
    return this.#count;
  }

  add(deadline: Deadline): void {
    assert(deadline.slot < 0, "a deadline is in one slot");
    const tick = Math.max(Math.ceil(deadline.dueAtMs / SLOT_MS), this.#tick + 1);
    const slot = tick % SLOTS;
    const head = this.#heads[slot];
    deadline.slot = slot;
    deadline.next = head;
    if (head !== undefined) head.previous = deadline;
    this.#heads[slot] = deadline;
    this.#count++;
  }

  /** Removes a deadline, if it is pending. */
  remove(deadline: Deadline): void {
    if (deadline.slot < 0) return;
    const { next, previous, slot } = deadline;
    if (previous === undefined) this.#heads[slot] = next;
    else previous.next = next;
    if (next !== undefined) next.previous = previous;
    deadline.next = undefined;
    deadline.previous = undefined;
    deadline.slot = -1;
    this.#count--;
  }

  /** Fires every deadline that is due, once. */
  advance(nowMs: number): void {
    const target = Math.floor(nowMs / SLOT_MS);
    const steps = Math.min(target - this.#tick, SLOTS);
    const due: Deadline[] = [];
    for (let i = 0; i < steps; i++) {
      const slot = (target - i) % SLOTS;
      for (let at = this.#heads[slot]; at !== undefined; at = at.next) if (at.dueAtMs <= nowMs) due.push(at);
    }
    this.#tick = Math.max(this.#tick, target);
    for (const deadline of due) {
      if (deadline.slot < 0) continue;
      this.remove(deadline);
      deadline.onDue();
    }
  }
}
