/**
 * The numbers of the budget: how much clients hold, and how much they may. Memory is *open* if only its client can give
 * it up, as for connections, calls, requests and watches. It is *unread* if it is in responses, which can wait.
 *
 *     |<--------------- budget --------------->|<- reserve ->|
 *     |   open               | unread, garbage |
 *
 * Below the budget, nothing is refused. Above it, someone may open more only while they hold less than four times what
 * is left of the reserve. So a single leak stops at the budget, many leaks stop before the end of the reserve, and
 * smaller holders can always go on. These are the dynamic thresholds of switches (Choudhury and Hahne, 1998).
 */

export const LIMITS = ["heap", "process"] as const;
type Limit = (typeof LIMITS)[number];
export type Bytes = Record<Limit, number>;

/** Each limit of the memory, how much of it was last measured to be in use, and the part that stored data takes. */
export type MemoryLimits = Readonly<Record<Limit, Readonly<Record<"limitBytes" | "usedBytes" | "dataBytes", number>>>>;

/** At the budget, the program, its data and its clients together take this share of each limit. */
const CEILING: Readonly<Bytes> = { heap: 0.5, process: 0.65 };
/** However much the data takes, clients may hold this share of each limit. */
const MIN_BUDGET = 0.08;
const RESERVE = 0.06;
const THRESHOLD = 4;
/** Only larger responses wait because of garbage. */
const MAX_MODEST_BYTES = 256 * 1024;
/** The process grows by this many bytes for each live byte of the heap, because the heap also has garbage. */
const PROCESS_PER_HEAP_BYTE = 2;

export function noBytes(): Bytes {
  return { heap: 0, process: 0 };
}

export function addBytes(sum: Bytes, heapBytes: number, otherBytes: number): void {
  sum.heap += heapBytes;
  sum.process += PROCESS_PER_HEAP_BYTE * heapBytes + otherBytes;
}

export class Budget {
  readonly open: Bytes = noBytes();
  readonly unread: Bytes = noBytes();
  readonly #base: Readonly<Bytes>;
  /** There is no budget until the first `update`. */
  readonly #budget: Bytes = { heap: Number.POSITIVE_INFINITY, process: Number.POSITIVE_INFINITY };
  readonly #reserve: Bytes = { heap: 1, process: 1 };
  /** Garbage can grow faster than it is collected. Large responses then wait, until a measurement shows room again. */
  #measuredAllowance = Number.POSITIVE_INFINITY;

  /** @param base what the program needs without any clients or data. */
  constructor(base: Readonly<Bytes>) {
    this.#base = base;
  }

  get isBounded(): boolean {
    return Number.isFinite(this.#budget.process);
  }

  /** How far the unread responses exceed their allowance, in reserves. It is negative while they fit. */
  get unreadExcess(): number {
    return Math.max(this.#excess("heap"), this.#excess("process"));
  }

  /** What is left of the allowance for unread responses, in the process. */
  get freeBytes(): number {
    return Math.min(this.#allowance("process"), this.#measuredAllowance) - this.unread.process;
  }

  /** Whether so much is unread that the memory may grow fast. */
  get isBusy(): boolean {
    return this.unread.process > this.#reserve.process / 4;
  }

  /** Whether the unread responses take more than half of their allowance. */
  get isHalfUnread(): boolean {
    return LIMITS.some((limit) => 2 * this.unread[limit] > this.#allowance(limit));
  }

  update(limits: MemoryLimits): void {
    for (const limit of LIMITS) {
      const { limitBytes, usedBytes, dataBytes } = limits[limit];
      const ceiling = CEILING[limit] * limitBytes;
      const estimated = ceiling - this.#base[limit] - dataBytes;
      // A measurement includes garbage and an embedding program, so it never causes a refusal.
      const measured = this.open[limit] + this.unread[limit] + ceiling - usedBytes;
      // Data that grows must not take away the reserve, or a leak of long ago would lock out all clients.
      const taken = Math.min(this.#budget[limit], this.open[limit]);
      this.#budget[limit] = Math.max(estimated, measured, taken, MIN_BUDGET * limitBytes);
      this.#reserve[limit] = RESERVE * limitBytes;
    }
    const { limitBytes, usedBytes } = limits.process;
    const roomBytes = CEILING.process * limitBytes - usedBytes;
    this.#measuredAllowance = Math.max(this.unread.process + roomBytes / 2, this.#reserve.process / 2);
  }

  /** The part of the budget that the open things and these unread bytes take. */
  partWith(unread: Readonly<Bytes>): number {
    return Math.max(...LIMITS.map((limit) => (this.open[limit] + 2 * unread[limit]) / this.#budget[limit]));
  }

  /** Whether someone who has opened `own` may open more, within this many reserves. */
  admits(own: Readonly<Bytes>, reserves = 1): boolean {
    const heap = this.#budget.heap - this.open.heap;
    const process = this.#budget.process - this.open.process;
    return (
      (heap > 0 || own.heap < THRESHOLD * (heap + reserves * this.#reserve.heap)) &&
      (process > 0 || own.process < THRESHOLD * (process + reserves * this.#reserve.process))
    );
  }

  /**
   * Returns how many more bytes may be unread for a connection with `ownBytes` unread still to get this response. It is
   * negative if the connection must wait. Above the allowance, each response leaves most of the rest to smaller ones.
   */
  roomAfter(ownBytes: number, byteLength: number): number {
    const free = byteLength > MAX_MODEST_BYTES ? this.freeBytes : this.#allowance("process") - this.unread.process;
    // A response that is larger than the allowance must not wait for ever.
    const bytes = Math.min(byteLength, (free + this.unread.process) / 2);
    // A connection with much unread may be a proxy's. Its small responses may use half of what lies beyond.
    const half = this.#reserve.process / 4;
    const beyond = 2 * half - Math.min(half, THRESHOLD * ownBytes) - THRESHOLD * bytes;
    return free + Math.max(-bytes, beyond);
  }

  /**
   * Responses get half of what the open things leave, and at least half as much as the reserve. The other half is for
   * their garbage, which is freed late.
   */
  #allowance(limit: Limit): number {
    return Math.max(this.#budget[limit] - this.open[limit], this.#reserve[limit]) / 2;
  }

  #excess(limit: Limit): number {
    return (this.unread[limit] - this.#allowance(limit)) / this.#reserve[limit];
  }
}
