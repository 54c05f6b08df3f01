/**
 * Lets unsynced watchers catch up. Each step reads one page of history, which is a run of consecutive revisions, and
 * serves every watcher whose next revision is in that page. So when a watcher reaches the position of another watcher,
 * the two share their reads from then on. A step has limits both on the rows that it reads and on the events that it
 * queues.
 */
import type { Slab } from "@quorate/base";
import type { Store } from "../store.ts";
import type { PreviousRows } from "./event.ts";
import type { PageLimits, RevisionLimits } from "./page-reader.ts";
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
   * Reading a large revision takes several calls, of which only the last queues.
   * @returns The watchers whose next revision has turned out to be too large for memory.
   */
  step(store: Store, behind: Iterable<Watcher>, limits: CatchUpLimits & RevisionLimits): Watcher[] {
    const start = this.#history.reading ?? this.#next(behind);
    if (start === undefined) return [];
    const page = this.#history.page(store, start, limits);
    if (page === "unfinished") return [];
    if (typeof page === "string")
      return [...behind].filter(
        ({ minRev, prevKv }) => minRev === start.minRev && (prevKv || page === "tooManyEvents"),
      );
    let watchers = 0;
    let bytes = 0;
    for (const watcher of behind) {
      if (!page.serves(watcher) || !watcher.stream.hasRoomForHistory) continue;
      bytes += queuePage(watcher, page, store.currentRev);
      if (++watchers === limits.watchers || bytes >= MAX_QUEUED_BYTES) break;
    }
    return [];
  }

  /** Drops the cached past events. Call this when no watcher is behind, or when the cache has become stale. */
  forget(): void {
    this.#history.forget();
  }

  /** Returns the watcher for which the next step reads, or undefined if no watcher's stream has capacity. */
  #next(behind: Iterable<Watcher>): Watcher | undefined {
    let lowest: Watcher | undefined;
    let highest: Watcher | undefined;
    for (const watcher of behind) {
      if (!watcher.stream.hasRoomForHistory) continue;
      if (lowest === undefined || watcher.minRev < lowest.minRev) lowest = watcher;
      if (highest === undefined || watcher.minRev > highest.minRev) highest = watcher;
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
