/**
 * Keeps unread responses within their allowance. A call is *stalled* if its responses wait for the client and make no
 * progress. When the allowance is used up, the calls that have been stalled longest are dropped. Until that has made
 * room, further responses wait, first those of the connections with the most unread data.
 */
import type { Backlog, BacklogState, Cancel, Timers } from "@quorate/base";
import { addBytes, type Budget, type Bytes, noBytes } from "./budget.ts";

export type BacklogClock = { readonly now: () => number; readonly timers: Pick<Timers, "every"> };

/** The connection of a backlog. */
export type BacklogOwner = {
  readonly unreadBytes: number;
  addUnread(heapBytes: number, otherBytes: number): void;
  progressed(nowMs: number): void;
};

/** A client that is only busy or slow makes progress within this time, so no call is dropped earlier. */
export const STALL_MS = 3_000;
/**
 * The responses to writes and the events of watches cannot wait, so they can exceed the allowance. By more than a
 * reserve, they endanger the process, and this shorter time applies until they fit again.
 */
const URGENT_STALL_MS = 200;
const SWEEP_MS = 100;
const MAX_DROPS_PER_SWEEP = 2_000;
/** The heap of a call's queue in the transport, and of its backlog. */
const BACKLOG_BYTES = 600;

type Waiter = { readonly owner: BacklogOwner; readonly byteLength: number; readonly wake: () => void };

export class Backlogs {
  /** How many calls have been dropped. */
  dropped = 0;
  readonly #budget: Budget;
  readonly #clock: BacklogClock;
  /** The backlogs whose bytes wait for the client, ordered by their last progress. Each is in memory anyway. */
  readonly #line = new Set<Place>();
  /** At most one for each connection. */
  readonly #waiters = new Map<BacklogOwner, Waiter>();
  /** A waiter can continue once no more than this is unread. */
  #wakeAtBytes = -1;
  #stopSweeps: Cancel | undefined;

  constructor(budget: Budget, clock: BacklogClock) {
    this.#budget = budget;
    this.#clock = clock;
  }

  /** The memory of the stalled calls. */
  get stalled(): Bytes {
    const [sum, beforeMs] = [noBytes(), this.#clock.now() - STALL_MS];
    for (const { sinceMs, bytes } of this.#line) {
      if (sinceMs > beforeMs) break;
      addBytes(sum, BACKLOG_BYTES, bytes);
    }
    return sum;
  }

  open(owner: BacklogOwner, drop: () => void): Backlog {
    const place: Place = { owner, drop, bytes: 0, sinceMs: 0 };
    owner.addUnread(BACKLOG_BYTES, 0);
    return { update: (bytes, state) => this.#update(place, bytes, state), release: () => this.#release(place) };
  }

  wait(owner: BacklogOwner, byteLength: number, wake: () => void): void {
    const waiter = { owner, byteLength, wake };
    this.#waiters.set(owner, waiter);
    this.#wakeAtBytes = Math.max(this.#wakeAtBytes, this.#budget.unread.process + this.#roomAfter(waiter));
    this.review();
  }

  stopWaiting(owner: BacklogOwner): void {
    this.#waiters.delete(owner);
  }

  /** Call it when the unread bytes or the budget have changed. */
  review(): void {
    const budget = this.#budget;
    if (budget.unread.process <= this.#wakeAtBytes) this.#wake();
    if (this.#stopSweeps === undefined && (this.#waiters.size > 0 || budget.unreadExcess > 0))
      this.#stopSweeps = this.#clock.timers.every(SWEEP_MS, () => this.#sweep());
  }

  stop(): void {
    this.#stopSweeps?.();
    this.#stopSweeps = () => {};
  }

  #update(place: Place, bytes: number, state: BacklogState): void {
    const { owner } = place;
    if (owner === undefined) return;
    if (state !== "waiting" || !this.#line.has(place)) {
      place.sinceMs = this.#clock.now();
      owner.progressed(place.sinceMs);
      this.#line.delete(place);
      if (state !== "working") this.#line.add(place);
    }
    owner.addUnread(0, bytes - place.bytes);
    place.bytes = bytes;
    this.review();
  }

  #release(place: Place): void {
    this.#line.delete(place);
    place.owner?.addUnread(-BACKLOG_BYTES, -place.bytes);
    // V8 keeps the old tables of the set for a while. Through `drop`, they would keep the call in memory.
    place.owner = place.drop = undefined;
    this.review();
  }

  #sweep(): void {
    const budget = this.#budget;
    const nowMs = this.#clock.now();
    const wantedBytes = this.#waiters.values().reduce((sum, { byteLength }) => sum + byteLength, 0);
    const isUrgent = budget.unreadExcess > 1;
    for (const place of this.#line.values().take(MAX_DROPS_PER_SWEEP)) {
      const excess = budget.unreadExcess;
      if (excess <= 0 && wantedBytes <= budget.freeBytes) break;
      if (nowMs - place.sinceMs < (isUrgent && excess > 0 ? URGENT_STALL_MS : STALL_MS)) break;
      const { drop } = place;
      this.dropped++;
      this.#release(place);
      drop?.();
    }
    this.#wake();
    if (this.#waiters.size > 0 || budget.unreadExcess > 0) return;
    this.#stopSweeps?.();
    this.#stopSweeps = undefined;
  }

  /** Wakes as many connections as fit, first those that want least. */
  #wake(): void {
    const unreadBytes = this.#budget.unread.process;
    const waiters = Array.from(this.#waiters.values(), (waiter) => ({ waiter, room: this.#roomAfter(waiter) }));
    let promisedBytes = 0;
    this.#wakeAtBytes = -1;
    for (const { waiter, room } of waiters.sort((a, b) => b.room - a.room)) {
      if (room < promisedBytes) {
        this.#wakeAtBytes = unreadBytes + room - promisedBytes;
        return;
      }
      promisedBytes += waiter.byteLength;
      this.#waiters.delete(waiter.owner);
      waiter.wake();
    }
  }

  #roomAfter({ owner, byteLength }: Waiter): number {
    return this.#budget.roomAfter(owner.unreadBytes, byteLength);
  }
}

/** One call's backlog. It has no owner after its release. */
type Place = { owner: BacklogOwner | undefined; drop: (() => void) | undefined; bytes: number; sinceMs: number };
