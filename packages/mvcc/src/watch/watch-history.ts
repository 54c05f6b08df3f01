/**
 * Reads past events from the backend for unsynced watchers, in pages of whole revisions. The most recently used pages
 * are cached with their encoded responses. So watchers that are equally far behind share the reading and encoding, even
 * if their clients are slow.
 */
import type { Slab } from "@quorate/base";
import { KeyMap } from "@quorate/base";
import type { KeyRange } from "../key-range.ts";
import { lowerBound } from "../lower-bound.ts";
import type { Store } from "../store.ts";
import { type EventBatch, type PreviousRows, WatchEvent } from "./event.ts";
import { type NoPage, type PageLimits, PageReader, type PageStart, type RevisionLimits } from "./page-reader.ts";
import { SharedResponses } from "./watch-responses.ts";
import type { Watcher } from "./watcher.ts";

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
  /** Set while a page with a large revision is partly read. */
  #reader: PageReader | undefined = undefined;

  constructor(slab: Slab, previous: PreviousRows) {
    this.#slab = slab;
    this.#previous = previous;
  }

  /** The start of the page that is partly read, if any. That page must be finished before any other. */
  get reading(): PageStart | undefined {
    return this.#reader?.start;
  }

  /**
   * Returns the events of a run of revisions, from the cache or the backend. The run includes revision
   * `start.minRev`, which the store must have.
   */
  page(store: Store, start: PageStart, limits: PageLimits & RevisionLimits): HistoryPage | NoPage {
    const at = this.#pages.findIndex((page) => page.serves(start));
    const page = at < 0 ? this.#read(store, start, limits) : this.#pages.splice(at, 1)[0]!;
    if (typeof page !== "string") this.#pages.push(page);
    return page;
  }

  /** Drops the cached events. Call this when no watcher needs them or they are stale. */
  forget(): void {
    if (this.#pages.length > 0) this.#pages = [];
    this.#reader = undefined;
  }

  #read(store: Store, start: PageStart, limits: PageLimits & RevisionLimits): HistoryPage | NoPage {
    const reader =
      this.#reader ??
      new PageReader(store, start, limits, (change) => new WatchEvent(change, this.#slab, this.#previous));
    const state = reader.step();
    this.#reader = state === "unfinished" ? reader : undefined;
    if (state !== "done") return state;
    const page = new HistoryPage(reader);
    let bytes = page.bytes;
    for (const kept of this.#pages) bytes += kept.bytes;
    while (this.#pages.length > 0 && (this.#pages.length >= MAX_PAGES || bytes > MAX_KEPT_BYTES))
      bytes -= this.#pages.shift()!.bytes;
    return page;
  }
}

/** All events from revision `start.minRev` to revision `last`, inclusive. */
export class HistoryPage {
  readonly #start: PageStart;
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

  constructor({ start, last, events, bytes }: PageReader) {
    this.#start = start;
    this.last = last;
    this.#events = events;
    this.bytes = bytes;
  }

  /** A page serves a watcher with `prev_kv` only if its size includes the previous values. */
  serves({ minRev, prevKv }: PageStart): boolean {
    return this.#start.minRev <= minRev && minRev <= this.last && (this.#start.prevKv || !prevKv);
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
    const sorted = this.#byKey;
    const start = lowerBound(sorted.length, (at) => sorted[at]!.change.key < from);
    const end = lowerBound(sorted.length, (at) => sorted[at]!.change.key < to);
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
