/**
 * A binary heap of leases, ordered by the time at which the lessor must next check each lease. The time in the heap may
 * be too early, but is never too late. A renewal therefore need not update the heap. If the lessor pops a lease that is
 * not due yet, it pushes the lease back with the correct time.
 *
 * Revoked leases stay in the heap until they are popped, or until they make up more than half of the heap.
 */
import type { LeaseRecord } from "./lease.ts";

type Entry = { readonly atMs: number; readonly lease: LeaseRecord };

/** `sweep` skips a heap of this size or smaller, because removing its revoked leases would save little memory. */
const MIN_SWEEP = 64;

export class LeaseHeap {
  #entries: Entry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  clear(): void {
    this.#entries = [];
  }

  /** Replaces the heap's contents with these leases, in linear time. */
  refill(leases: readonly LeaseRecord[], timeOf: (lease: LeaseRecord) => number): void {
    this.#entries = leases.map((lease) => ({ atMs: timeOf(lease), lease }));
    this.#order();
  }

  push(lease: LeaseRecord, atMs: number): void {
    const entries = this.#entries;
    const entry = { atMs, lease };
    let i = entries.length;
    entries.push(entry);
    while (i > 0) {
      const parent = (i - 1) >> 1;
      const above = entries[parent]!;
      if (above.atMs <= atMs) break;
      entries[i] = above;
      i = parent;
    }
    entries[i] = entry;
  }

  /** Takes out the lease with the earliest time, if that is not after `nowMs`. */
  pop(nowMs: number): LeaseRecord | undefined {
    const first = this.#entries[0];
    if (first === undefined || first.atMs > nowMs) return undefined;
    const last = this.#entries.pop()!;
    if (this.#entries.length > 0) this.#sink(0, last);
    return first.lease;
  }

  /**
   * Drops the revoked leases if they make up more than half of the heap. The amortized cost per revocation is O(1).
   * @param living The number of leases that are not revoked.
   */
  sweep(living: number): void {
    if (this.#entries.length <= MIN_SWEEP || this.#entries.length <= 2 * living) return;
    this.#entries = this.#entries.filter(({ lease }) => lease.alive);
    this.#order();
  }

  #order(): void {
    for (let i = (this.#entries.length >> 1) - 1; i >= 0; i--) this.#sink(i, this.#entries[i]!);
  }

  /** Sifts `entry` down from position `at` to its place in the heap. */
  #sink(at: number, entry: Entry): void {
    const entries = this.#entries;
    let i = at;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= entries.length) break;
      if (child + 1 < entries.length && entries[child + 1]!.atMs < entries[child]!.atMs) child++;
      if (entries[child]!.atMs >= entry.atMs) break;
      entries[i] = entries[child]!;
      i = child;
    }
    entries[i] = entry;
  }
}
