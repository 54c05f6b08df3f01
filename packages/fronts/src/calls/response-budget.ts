/**
 * Limits the total memory of large responses over plain HTTP. If a response does not fit the budget, its read waits,
 * and runs again when memory is free. Two rules keep one client from blocking the others:
 * - Each connection may use only a share of the budget.
 * - If a client stops reading while other reads are waiting, its response is aborted.
 */
import type { Timers } from "@quorate/base";
import { type Permit, Semaphore } from "../calls/semaphore.ts";

const MIB = 1024 * 1024;
/** The budget for all large responses together. A single response is charged at most `MAX_COUNTED_BYTES`. */
const MAX_HELD_BYTES = 256 * MIB;
const MAX_COUNTED_BYTES = 64 * MIB;
/** The share of one HTTP/2 connection. A single response is charged at most `MAX_COUNTED_SHARE_BYTES` of the share. */
const MAX_SHARE_BYTES = 32 * MIB;
const MAX_COUNTED_SHARE_BYTES = 16 * MIB;
/**
 * A response is aborted if its client reads nothing for this many checks in a row. The checks run only while other
 * reads are waiting for memory.
 */
const MAX_STALLED_CHECKS = 10;
const STALL_CHECK_MS = 1_000;

/** The call that wants to send a large response. */
export type Recipient = {
  /** Identifies the HTTP/2 connection. Other connections need no share, because they carry one request at a time. */
  readonly connection: object | undefined;
  /** Called when the reservation has been granted after a wait, so that the read can run again. */
  readonly retry: () => void;
  /** Bytes that wait for the client; 0 if it has read all that was written. */
  readonly unreadBytes: () => number;
  readonly abort: () => void;
};

/** One response's part of the budget. */
export type Reservation = {
  readonly recipient: Recipient;
  share: Permit | undefined;
  total: Permit | undefined;
  lastUnreadBytes: number;
  stalledChecks: number;
};

export class ResponseBudget {
  readonly #timers: Timers;
  readonly #total: Semaphore;
  readonly #shares = new WeakMap<object, Semaphore>();
  /** The reservations that hold, or wait for, a part of the budget that all connections share. */
  readonly #reservations = new Set<Reservation>();
  #isChecking = false;

  constructor(timers: Timers, maxBytes: number = MAX_HELD_BYTES) {
    this.#timers = timers;
    this.#total = new Semaphore(maxBytes);
  }

  /** Reserves memory for a response. If there is not enough now, `recipient.retry` is called once it is reserved. */
  reserve(byteLength: number, recipient: Recipient): Reservation {
    const reservation: Reservation = {
      recipient,
      share: undefined,
      total: undefined,
      lastUnreadBytes: 0,
      stalledChecks: 0,
    };
    reservation.share = this.#shareOf(recipient)?.acquire(Math.min(byteLength, MAX_COUNTED_SHARE_BYTES), () => {
      this.#acquireTotal(reservation, byteLength);
      if (isAdmitted(reservation)) recipient.retry();
    });
    if (reservation.share?.isGranted ?? true) this.#acquireTotal(reservation, byteLength);
    return reservation;
  }

  /** Frees a reservation, after its response has been sent or its client has disconnected. */
  release(reservation: Reservation): void {
    this.#reservations.delete(reservation);
    if (reservation.total !== undefined) this.#total.release(reservation.total);
    if (reservation.share !== undefined) this.#shareOf(reservation.recipient)?.release(reservation.share);
  }

  #shareOf({ connection }: Recipient): Semaphore | undefined {
    if (connection === undefined) return undefined;
    if (!this.#shares.has(connection)) this.#shares.set(connection, new Semaphore(MAX_SHARE_BYTES));
    return this.#shares.get(connection);
  }

  #acquireTotal(reservation: Reservation, byteLength: number): void {
    reservation.total = this.#total.acquire(Math.min(byteLength, MAX_COUNTED_BYTES), reservation.recipient.retry);
    this.#reservations.add(reservation);
    this.#scheduleCheck();
  }

  #scheduleCheck(): void {
    if (this.#isChecking || !this.#total.hasWaiters) return;
    this.#isChecking = true;
    this.#timers.after(STALL_CHECK_MS, () => {
      for (const reservation of [...this.#reservations]) if (this.#total.hasWaiters) this.#check(reservation);
      this.#isChecking = false;
      this.#scheduleCheck();
    });
  }

  #check(reservation: Reservation): void {
    if (!isAdmitted(reservation)) return;
    const unreadBytes = reservation.recipient.unreadBytes();
    reservation.stalledChecks =
      unreadBytes > 0 && unreadBytes === reservation.lastUnreadBytes ? reservation.stalledChecks + 1 : 0;
    reservation.lastUnreadBytes = unreadBytes;
    if (reservation.stalledChecks < MAX_STALLED_CHECKS) return;
    reservation.recipient.abort();
    this.release(reservation);
  }
}

export function isAdmitted({ total }: Reservation): boolean {
  return total?.isGranted === true;
}
