/**
 * The DNS caches of the members. A member that has moved to a new address stays in its peers' caches with the old one
 * for a while. That address is unused, or belongs to another member by now.
 */
import type { Prng } from "@quorate/base";
import type { Timeline } from "./event-queue.ts";

/** `holder` is the slot that has the cached address, if any. */
type Entry = { readonly holder: number | undefined; readonly untilMs: number };

export type Move = {
  readonly slot: number;
  /** The slot that gets the old address, if any. */
  readonly reusedBy: number | undefined;
  /** Each cache expires at its own time, within this. */
  readonly cacheMs: number;
};

/** Names belong to slots, so a replacement inherits the stale entries of its predecessor. */
export class StaleNames {
  readonly #timeline: Timeline;
  /** By the caller's slot and the name's. */
  readonly #entries = new Map<string, Entry>();

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  move({ slot, reusedBy, cacheMs }: Move, callers: readonly number[], random: Prng): void {
    for (const caller of callers) {
      const untilMs = this.#timeline.nowMs + (random.chance(0.5) ? cacheMs : random.below(cacheMs));
      this.#entries.set(`${caller}>${slot}`, { holder: reusedBy, untilMs });
    }
  }

  /** Returns the slot that a connection to this name reaches, if any. */
  resolve(caller: number, slot: number): number | undefined {
    return this.staleMs(caller, slot) > 0 ? this.#entries.get(`${caller}>${slot}`)?.holder : slot;
  }

  /** Returns for how much longer the caller has an old address. */
  staleMs(caller: number, slot: number): number {
    if (this.#entries.size === 0) return 0;
    return Math.max(0, (this.#entries.get(`${caller}>${slot}`)?.untilMs ?? 0) - this.#timeline.nowMs);
  }

  heal(): void {
    this.#entries.clear();
  }
}
