/**
 * Decides whether the syncs of the WAL are slow in themselves, which a comparison with equally slow peers cannot show.
 * Only finished syncs count, so one that hangs for a minute is still one. They are averaged per slot (an interval of
 * time), so that a burst of fast syncs does not outweigh seconds of slow ones.
 */

const SLOW_MS = 100;
const KEPT_SLOTS = 9;
/** The disk is slow if this many of the kept slots are. */
const SLOW_SLOTS = 5;
/** An idle disk yields no new times, so old ones expire. */
const EXPIRY_SLOTS = 120;

export class SyncTimes {
  /** The latest slots in which a sync has finished, oldest first. */
  readonly #slots: { readonly slot: number; sumMs: number; count: number }[] = [];

  add(slot: number, ms: number): void {
    if (this.#slots.at(-1)?.slot !== slot) this.#slots.push({ slot, sumMs: 0, count: 0 });
    if (this.#slots.length > KEPT_SLOTS) this.#slots.shift();
    const last = this.#slots.at(-1)!;
    last.sumMs += ms;
    last.count++;
  }

  /** Forgets the syncs from this slot on. */
  discardFrom(slot: number): void {
    while ((this.#slots.at(-1)?.slot ?? -Infinity) >= slot) this.#slots.pop();
  }

  /** Returns the usual time of a sync if the disk is slow, and otherwise 0. */
  slowMs(currentSlot: number): number {
    const recent = this.#slots.filter(({ slot }) => currentSlot - slot < EXPIRY_SLOTS);
    const slow = recent.map(({ sumMs, count }) => sumMs / count).filter((ms) => ms >= SLOW_MS);
    return slow.length < SLOW_SLOTS ? 0 : Math.round(slow.sort((a, b) => a - b)[slow.length >> 1]!);
  }
}
