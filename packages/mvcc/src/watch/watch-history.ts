/**
 * Reads past events from the backend for unsynced watchers, in pages of whole revisions. The most recently used pages
 * are cached with their encoded responses. So watchers that are equally far behind share the reading and encoding, even
 * if their clients are slow.
 */
import type { Slab } from "@quorate/base";
import { KeyMap } from "@quorate/base";
import type { Change } from "../change.ts";
import type { KeyRange } from "../key-range.ts";
import { encodeRevision, isTombstone, mainOf, subOf } from "../rows/revision.ts";
import { rowKey } from "../rows/row.ts";
import type { Store } from "../store.ts";
import { type EventBatch, type PreviousRows, WatchEvent } from "./event.ts";
import { SharedResponses } from "./watch-responses.ts";
import type { Watcher } from "./watcher.ts";

/**
 * The limits on a page, which is a run of past revisions that are read together. A revision is never split, so the last
 * revision may take a page over these limits.
 */
export type PageLimits = { readonly revisions: number; readonly rows: number; readonly bytes: number };

/**
 * A revision with more changes than this always starts a new page. The caller checks the size of a page's first
 * revision, so it can refuse a huge revision before that revision is read into memory.
 */
const LARGE_REVISION = 1_000;
const MAX_PAGES = 8;
/** Limit on the bytes of past events in the cache. The events read last are cached even if they exceed it. */
const MAX_KEPT_BYTES = 8 * 1024 * 1024;
/**
 * Limits the responses that a HistoryPage caches for watched key ranges. A page of N events clears its cache once the
 * cached responses hold `MAX_KEPT_COPIES * N` events. Each cached range counts as one extra event, so that ranges
 * without events cannot grow the cache forever.
 */
const MAX_KEPT_COPIES = 4;

export class WatchHistory {
  readonly #slab: Slab;
  readonly #previous: PreviousRows;
  /** The cached pages, from least to most recently used. */
  #pages: HistoryPage[] = [];

  constructor(slab: Slab, previous: PreviousRows) {
    this.#slab = slab;
    this.#previous = previous;
  }

  /**
   * Returns the events of a run of revisions, from the cache or the backend. The run includes revision `from`, which
   * the store must have.
   */
  page(store: Store, from: number, limits: PageLimits): HistoryPage {
    const at = this.#pages.findIndex((page) => page.holds(from));
    const page = at < 0 ? this.#read(store, from, limits) : this.#pages.splice(at, 1)[0]!;
    this.#pages.push(page);
    return page;
  }

  /** Drops the cached events. Call this when no watcher needs them or they are stale. */
  forget(): void {
    if (this.#pages.length > 0) this.#pages = [];
  }

  #read(store: Store, from: number, limits: PageLimits): HistoryPage {
    const changes: Change[] = [];
    const last = readChanges(store, from, limits, changes);
    const events = changes.map((change) => new WatchEvent(change, this.#slab, this.#previous));
    const page = new HistoryPage(from, last, events);
    let bytes = page.bytes;
    for (const kept of this.#pages) bytes += kept.bytes;
    while (this.#pages.length > 0 && (this.#pages.length >= MAX_PAGES || bytes > MAX_KEPT_BYTES))
      bytes -= this.#pages.shift()!.bytes;
    return page;
  }
}

/** All events from revision `first` to revision `last`, inclusive. */
export class HistoryPage {
  readonly first: number;
  readonly last: number;
  readonly bytes: number;
  readonly #events: readonly WatchEvent[];
  /** The events sorted by key and then by revision. It is built on first use. */
  #byKey: readonly WatchEvent[] | undefined = undefined;
  /**
   * The cached responses for each watched key range. The value is undefined if the range has no events in this page.
   */
  readonly #responses = new KeyMap<SharedResponses | undefined>();
  #keptEvents = 0;

  constructor(first: number, last: number, events: readonly WatchEvent[]) {
    this.first = first;
    this.last = last;
    this.#events = events;
    let bytes = 0;
    for (const { change } of events) bytes += change.row.length;
    this.bytes = bytes;
  }

  holds(revision: number): boolean {
    return this.first <= revision && revision <= this.last;
  }

  /** Returns the watcher's events in this page, starting at its `minRev`, as one batch per response. */
  responses(watcher: Watcher): readonly EventBatch[] {
    const { range } = watcher;
    const name = `${range.from.length} ${range.from}${range.to}`;
    let responses = this.#responses.get(name);
    if (responses === undefined && !this.#responses.has(name)) {
      const events = this.#within(range);
      responses = events.length === 0 ? undefined : new SharedResponses(events);
      if (this.#keptEvents >= MAX_KEPT_COPIES * this.#events.length) {
        this.#responses.clear();
        this.#keptEvents = 0;
      }
      this.#keptEvents += events.length + 1;
      this.#responses.set(name, responses);
    }
    return responses?.of(watcher) ?? [];
  }

  #within({ from, to }: KeyRange): readonly WatchEvent[] {
    this.#byKey ??= this.#events.toSorted(byKey);
    const start = lowerBound(this.#byKey, from);
    const end = lowerBound(this.#byKey, to);
    if (end - start === this.#events.length) return this.#events;
    return this.#byKey.slice(start, end).sort(byRevision);
  }
}

function byKey({ change: a }: WatchEvent, { change: b }: WatchEvent): number {
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
}

function byRevision({ change: a }: WatchEvent, { change: b }: WatchEvent): number {
  return a.main - b.main || a.sub - b.sub;
}

/** Returns the position of the first event whose key is at least `key`. */
function lowerBound(events: readonly WatchEvent[], key: string): number {
  let low = 0;
  let high = events.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (events[middle]!.change.key < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns true if a revision has more than `count` changes. */
export function hasMoreChanges({ backend }: Store, main: number, count: number): boolean {
  const exists = (tombstone: boolean): boolean =>
    backend.get("key", encodeRevision({ main, sub: count }, tombstone)) !== undefined;
  return Number.isFinite(count) && (exists(true) || exists(false));
}

/**
 * Reads whole revisions into `changes`, starting at revision `from`, until `limits` is reached. Returns the last
 * revision that it covers.
 */
function readChanges(store: Store, from: number, limits: PageLimits, changes: Change[]): number {
  let main = from;
  let revisions = 0;
  let bytes = 0;
  let last = store.currentRev;
  // Stop after the current revision, because an open transaction may already have written later rows.
  const end = encodeRevision({ main: last + 1, sub: 0 });
  store.backend.range("key", encodeRevision({ main: from, sub: 0 }), end, (key, row) => {
    const rowMain = mainOf(key);
    if (rowMain !== main || revisions === 0) {
      if (revisions >= limits.revisions || changes.length >= limits.rows || bytes >= limits.bytes) {
        last = rowMain - 1;
        return false;
      }
      main = rowMain;
      revisions++;
    }
    if (rowMain > from && subOf(key) >= LARGE_REVISION) {
      changes.length = changes.findLastIndex((change) => change.main < main) + 1;
      last = main - 1;
      return false;
    }
    bytes += row.length;
    changes.push({ key: rowKey(row), main: rowMain, sub: subOf(key), tombstone: isTombstone(key), row });
    return true;
  });
  return last;
}
