/** One call that may stay open, with its watches and their queued events. It counts for its user or its address. */
import type { EventBatch } from "@quorate/mvcc";
import type { ClientCosts, HeldKind } from "./costs.ts";
import type { Holder } from "./holder.ts";

export type HoldingDeps = {
  readonly costs: ClientCosts;
  /** Many streams may wait for the same events. The holder of the first one pays, until the last one lets go. */
  readonly shared: WeakMap<EventBatch, { readonly payer: Holder; pins: number }>;
  readonly onUnreadChanged: () => void;
  readonly onReleased: (holder: Holder) => void;
};

export class Holding {
  readonly #holder: Holder;
  readonly #kind: HeldKind;
  readonly #deps: HoldingDeps;
  #watches = 0;
  #keyBytes = 0;
  #isReleased = false;

  constructor(holder: Holder, kind: HeldKind, deps: HoldingDeps) {
    this.#holder = holder;
    this.#kind = kind;
    this.#deps = deps;
    holder.add(kind, 1, deps.costs.heap[kind], 0);
  }

  get admitsWatch(): boolean {
    return this.#holder.admits("watches");
  }

  /** How many things of this kind the holder has, in all its connections and calls. */
  countOf(kind: HeldKind): number {
    return this.#holder.counts[kind];
  }

  /** Sets the number of the call's watches, and the length of their keys. After the release, it does nothing. */
  setWatches(watches: number, keyBytes: number): void {
    if (this.#isReleased || (watches === this.#watches && keyBytes === this.#keyBytes)) return;
    const count = watches - this.#watches;
    this.#holder.add("watches", count, count * this.#deps.costs.heap.watches + keyBytes - this.#keyBytes, 0);
    this.#watches = watches;
    this.#keyBytes = keyBytes;
  }

  /** With 1, counts a response with events as unread. -1 undoes that, and is needed even after the release. */
  pin(batch: EventBatch, change: 1 | -1): void {
    const { shared, costs, onUnreadChanged } = this.#deps;
    this.#holder.counts.events += change;
    this.#holder.addUnread(change * costs.heap.responses, 0);
    const share = shared.get(batch) ?? { payer: this.#holder, pins: 0 };
    share.pins += change;
    // The events are in memory twice: as rows, and encoded for the response.
    if (share.pins === Math.max(0, change))
      share.payer.addUnread(change * costs.heap.events * batch.events.length, change * 2 * batch.encoded().length);
    if (share.pins === 0) shared.delete(batch);
    else shared.set(batch, share);
    onUnreadChanged();
  }

  release(): void {
    if (this.#isReleased) return;
    this.setWatches(0, 0);
    this.#isReleased = true;
    this.#holder.add(this.#kind, -1, -this.#deps.costs.heap[this.#kind], 0);
    this.#deps.onReleased(this.#holder);
  }
}
