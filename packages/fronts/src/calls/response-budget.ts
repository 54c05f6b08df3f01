/**
 * The memory budget for large responses over plain HTTP, for all clients together. A read that does not fit waits and is repeated. No client
 * can keep the others waiting: a connection gets only a share of the budget, and a client that stops reading loses its response while
 * others wait.
 */
import type { Timers } from "@quorate/base";
import { type Permit, Semaphore } from "../calls/semaphore.ts";

const MIB = 1024 * 1024;
/** Of all connections. One response counts for at most the second number, however long it is. */
const MAX_HELD_BYTES = 256 * MIB;
const MAX_COUNTED_BYTES = 64 * MIB;
/** The same for one HTTP/2 connection. */
const MAX_SHARE_BYTES = 32 * MIB;
const MAX_COUNTED_SHARE_BYTES = 16 * MIB;
/** A response is aborted after so many checks without progress. Checks run only while reads wait. */
const MAX_STALLED_CHECKS = 10;
const STALL_CHECK_MS = 1_000;

/** The call that wants to send a large response. */
export type Recipient = {
  /** Identifies an HTTP/2 connection; other connections carry one request at a time. */
  readonly connection: object | undefined;
  /** Repeats the read, which fits now. */
  readonly again: () => void;
  /** Bytes that wait for the client; 0 if it has read all that was written. */
  readonly unreadBytes: () => number;
  readonly abort: () => void;
};

/** One response's part of the budget. */
export type Place = {
  readonly recipient: Recipient;
  share: Permit | undefined;
  total: Permit | undefined;
  lastUnreadBytes: number;
  stalledChecks: number;
};

export class AnswerRoom {
  readonly #timers: Timers;
  readonly #total: Semaphore;
  readonly #shares = new WeakMap<object, Semaphore>();
  /** Those that hold a part of the total, or wait for one. */
  readonly #places = new Set<Place>();
  #isChecking = false;

  constructor(timers: Timers, maxBytes: number = MAX_HELD_BYTES) {
    this.#timers = timers;
    this.#total = new Semaphore(maxBytes);
  }

  /** Unless the place `isAdmitted` at once, the recipient's `again` is called when it is. */
  enter(byteLength: number, recipient: Recipient): Place {
    const place: Place = { recipient, share: undefined, total: undefined, lastUnreadBytes: 0, stalledChecks: 0 };
    place.share = this.#shareOf(recipient)?.acquire(Math.min(byteLength, MAX_COUNTED_SHARE_BYTES), () => {
      this.#acquireTotal(place, byteLength);
      if (isAdmitted(place)) recipient.again();
    });
    if (place.share?.isGranted ?? true) this.#acquireTotal(place, byteLength);
    return place;
  }

  /** The response was sent, or nobody wants it any more. */
  leave(place: Place): void {
    this.#places.delete(place);
    if (place.total !== undefined) this.#total.release(place.total);
    if (place.share !== undefined) this.#shareOf(place.recipient)?.release(place.share);
  }

  #shareOf({ connection }: Recipient): Semaphore | undefined {
    if (connection === undefined) return undefined;
    if (!this.#shares.has(connection)) this.#shares.set(connection, new Semaphore(MAX_SHARE_BYTES));
    return this.#shares.get(connection);
  }

  #acquireTotal(place: Place, byteLength: number): void {
    place.total = this.#total.acquire(Math.min(byteLength, MAX_COUNTED_BYTES), place.recipient.again);
    this.#places.add(place);
    this.#scheduleCheck();
  }

  #scheduleCheck(): void {
    if (this.#isChecking || !this.#total.hasWaiters) return;
    this.#isChecking = true;
    this.#timers.after(STALL_CHECK_MS, () => {
      for (const place of [...this.#places]) if (this.#total.hasWaiters) this.#check(place);
      this.#isChecking = false;
      this.#scheduleCheck();
    });
  }

  #check(place: Place): void {
    if (!isAdmitted(place)) return;
    const unreadBytes = place.recipient.unreadBytes();
    place.stalledChecks = unreadBytes > 0 && unreadBytes === place.lastUnreadBytes ? place.stalledChecks + 1 : 0;
    place.lastUnreadBytes = unreadBytes;
    if (place.stalledChecks < MAX_STALLED_CHECKS) return;
    place.recipient.abort();
    this.leave(place);
  }
}

export function isAdmitted({ total }: Place): boolean {
  return total?.isGranted === true;
}
