/**
 * Lets unsynced watchers catch up. Each step reads one page of history, which is a run of consecutive revisions, and
 * serves every watcher whose next revision is in that page. So when a watcher reaches the position of another watcher,
 * the two share their reads from then on. A step has limits both on the rows that it reads and on the events that it
 * queues.
 */
import type { Slab } from "@quorate/base";
import type { Store } from "../store.ts";
import type { PreviousRows } from "./event.ts";
import type { PageLimits } from "./page-reader.ts";
import { type HistoryPage, WatchHistory } from "./watch-history.ts";
import type { Watcher } from "./watcher.ts";

export type CatchUpLimits = PageLimits & {
  /** Limit on the lagging watchers that get events in one step of catching up (etcd: 512). */
  readonly watchers: number;
};

export const DEFAULT_CATCH_UP_LIMITS: CatchUpLimits = {
  watchers: 512,
  revisions: 1000,
  rows: 1000,
  bytes: 1024 * 1024,
};

/**
 * Limit on the event bytes that one step of catching up queues. If it were more than the sockets can send in one turn
 * of the event loop, events would pile up.
 */
const MAX_QUEUED_BYTES = 256 * 1024;
/**
 * A step normally serves the watcher that is furthest behind. New watchers with old start revisions could then starve a
 * watcher that has almost caught up. So one step in this many serves the watcher that is least behind.
 */
const NEAREST_EVERY = 4;

export class CatchUp {
  readonly #history: WatchHistory;
  #slices = 0;

  constructor(slab: Slab, previous: PreviousRows) {
    this.#history = new WatchHistory(slab, previous);
  }

  /**
   * Reads one page of history, and queues its events for the lagging watchers whose streams have capacity. It advances
   * the `minRev` of those watchers.
   * @returns Undefined normally. If the first revision to read has more than `maxEvents` changes, the method queues
   *   nothing and returns that revision. Reading a large revision takes several calls, of which only the last queues.
   */
  step(store: Store, behind: Iterable<Watcher>, limits: CatchUpLimits, maxEvents: number): number | undefined {
    const from = this.#history.readingFrom ?? this.#next(behind);
    if (from === undefined) return undefined;
    const page = this.#history.page(store, from, limits, maxEvents);
    if (page === "tooLarge") return from;
    if (page === "unfinished") return undefined;
    let watchers = 0;
    let bytes = 0;
    for (const watcher of behind) {
      if (!page.holds(watcher.minRev) || !watcher.stream.hasRoomForHistory) continue;
      bytes += queuePage(watcher, page, store.currentRev);
      if (++watchers === limits.watchers || bytes >= MAX_QUEUED_BYTES) break;
    }
    return undefined;
  }

  /** Drops the cached past events. Call this when no watcher is behind, or when the cache has become stale. */
  forget(): void {
    this.#history.forget();
  }

  /** Returns the revision at which the next step starts reading, or undefined if no watcher's stream has capacity. */
  #next(behind: Iterable<Watcher>): number | undefined {
    let lowest: number | undefined;
    let highest = 0;
    for (const { minRev, stream } of behind) {
      if (!stream.hasRoomForHistory) continue;
      if (lowest === undefined || minRev < lowest) lowest = minRev;
      if (minRev > highest) highest = minRev;
    }
    if (lowest === undefined) return undefined;
    return ++this.#slices % NEAREST_EVERY === 0 ? highest : lowest;
  }
}

/** Queues as many of the watcher's events in `page` as fit in its stream's queue. Returns their size in bytes. */
function queuePage(watcher: Watcher, page: HistoryPage, currentRev: number): number {
  let bytes = 0;
  for (const batch of page.responses(watcher)) {
    if (!watcher.stream.pushHistory(watcher, batch, currentRev)) return bytes;
    watcher.minRev = batch.lastRev + 1;
    bytes += batch.encoded().length;
  }
  watcher.minRev = page.last + 1;
  return bytes;
}
