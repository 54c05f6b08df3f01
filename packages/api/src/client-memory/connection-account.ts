/**
 * What one connection holds: its socket, its calls and their requests, and its unread responses. The last three are
 * admitted by the connection's own size, so that it cannot hurt another one from the same address.
 */
import type { Backlog, ConnectionBudget } from "@quorate/base";
import { type BacklogOwner, type Backlogs, STALL_MS } from "./backlogs.ts";
import { addBytes, type Budget, type Bytes, noBytes } from "./budget.ts";
import type { Holder } from "./holder.ts";

export type AccountDeps = {
  readonly budget: Budget;
  readonly backlogs: Backlogs;
  readonly holder: Holder;
  readonly socketBytes: readonly [heap: number, other: number];
  readonly close: () => void;
  /** Called once, at the release. */
  readonly onReleased: () => void;
};

/** Any connection may have this much in calls and requests, which is enough for those of an operator. */
const MIN_OPEN_BYTES = 16 * 1024;
/** Calls end by themselves, so they may use more than the reserve, which leaks may have filled. */
const CALL_RESERVES = 1.25;
/** If drops do not stop unread responses from growing, a connection with more than this begins no further call. */
const MIN_UNREAD_BYTES = 256 * 1024;

export class ConnectionAccount implements ConnectionBudget, BacklogOwner {
  readonly holder: Holder;
  readonly #deps: AccountDeps;
  readonly #open: Bytes = noBytes();
  readonly #unread: Bytes = noBytes();
  #otherBytes = 0;
  #progressMs = Number.NEGATIVE_INFINITY;
  #isSocketCounted = false;
  #isReleased = false;

  constructor(deps: AccountDeps) {
    this.holder = deps.holder;
    this.#deps = deps;
    this.holder.add("connections", 1, 0, 0);
  }

  get isBounded(): boolean {
    return this.#deps.budget.isBounded;
  }

  get unreadBytes(): number {
    return this.#unread.process;
  }

  /** Whether it is receiving a long response, such as a snapshot. */
  isDownloading(nowMs: number): boolean {
    return this.unreadBytes > 0 && nowMs - this.#progressMs < STALL_MS;
  }

  /** Counts the socket in the budget. That of a guest does not count, or the guests would take the reserve. */
  countSocket(): void {
    this.#isSocketCounted = true;
    this.holder.add("connections", 0, ...this.#deps.socketBytes);
  }

  addOpen(heapBytes: number, otherBytes: number): void {
    if (this.#isReleased) return;
    this.#otherBytes += otherBytes;
    addBytes(this.#open, heapBytes, otherBytes);
    this.holder.addOpen(heapBytes, otherBytes);
  }

  admitsMore(): boolean {
    const { budget } = this.#deps;
    if (this.unreadBytes > MIN_UNREAD_BYTES && budget.unreadExcess > 2) return false;
    return this.#open.process < MIN_OPEN_BYTES || budget.admits(this.#open, CALL_RESERVES);
  }

  admitsResponse(byteLength: number): boolean {
    return this.#deps.budget.roomAfter(this.unreadBytes, byteLength) >= 0;
  }

  onceAdmitted(byteLength: number, wake: () => void): void {
    if (!this.#isReleased) this.#deps.backlogs.wait(this, byteLength, wake);
  }

  openBacklog(drop: () => void): Backlog {
    return this.#deps.backlogs.open(this, drop);
  }

  addUnread(heapBytes: number, otherBytes: number): void {
    addBytes(this.#unread, heapBytes, otherBytes);
    this.holder.addUnread(heapBytes, otherBytes);
  }

  progressed(nowMs: number): void {
    this.#progressMs = nowMs;
  }

  close(): void {
    this.release();
    this.#deps.close();
  }

  /** Call it when the connection has closed. Its calls release their backlogs themselves. */
  release(): void {
    if (this.#isReleased) return;
    this.addOpen(-this.#open.heap, -this.#otherBytes);
    this.#isReleased = true;
    const [heapBytes, otherBytes] = this.#isSocketCounted ? this.#deps.socketBytes : [0, 0];
    this.holder.add("connections", -1, -heapBytes, -otherBytes);
    this.#deps.backlogs.stopWaiting(this);
    this.#deps.onReleased();
  }
}
