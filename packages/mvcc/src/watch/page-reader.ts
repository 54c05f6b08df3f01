/**
 * Reads a page of past events from the backend. A page has whole revisions, and one revision may have millions of
 * changes. So the reading takes several steps if necessary.
 */
import { type Change, eventWeight } from "../change.ts";
import { encodeRevision, isTombstone, mainOf, subOf } from "../rows/revision.ts";
import { rowKey } from "../rows/row.ts";
import type { Store } from "../store.ts";
import type { WatchEvent } from "./event.ts";

/**
 * The limits on a page, which is a run of past revisions that are read together. A revision is never split, so the last
 * revision may take a page over these limits.
 */
export type PageLimits = { readonly revisions: number; readonly rows: number; readonly bytes: number };

/** The limits on the weight of one revision's events, and on their previous values. */
export type RevisionLimits = { readonly maxEvents: number; readonly maxPreviousBytes: number };
type Limits = PageLimits & RevisionLimits;

/** The first revision of a page, and whether the previous values are read too. */
export type PageStart = { readonly minRev: number; readonly prevKv: boolean };

/** The last two mean that the first revision exceeds one of the `RevisionLimits`. */
export type NoPage = "unfinished" | "tooManyEvents" | "tooManyPrevious";
type ReaderState = NoPage | "done";

/** A revision that is larger than this always starts a new page, because only a first revision can be refused. */
const LARGE_REVISION = { weight: 1_000, previousBytes: 4 * 1024 * 1024 };
const STEP_ROWS = 5_000;
const STEP_BYTES = 4 * 1024 * 1024;

export class PageReader {
  readonly start: PageStart;
  /** The last revision of the page. It is final once the page is done. */
  last: number;
  readonly events: WatchEvent[] = [];
  readonly #store: Store;
  readonly #limits: Limits;
  readonly #eventOf: (change: Change) => WatchEvent;
  /** The backend key at which the next step continues. */
  #cursor: Uint8Array;
  #revisions = 0;
  #bytes = 0;
  /** The revision of the last row that was read, and the size of its events so far. */
  #main = 0;
  #weight = 0;
  #previousBytes = 0;

  constructor(store: Store, { minRev, prevKv }: PageStart, limits: Limits, eventOf: (change: Change) => WatchEvent) {
    this.start = { minRev, prevKv };
    // Stop after the current revision, because an open transaction may already have written later rows.
    this.last = store.currentRev;
    this.#store = store;
    this.#limits = limits;
    this.#eventOf = eventOf;
    this.#cursor = encodeRevision({ main: minRev, sub: 0 });
  }

  /** The size of the rows that were read. */
  get bytes(): number {
    return this.#bytes;
  }

  step(): ReaderState {
    if (this.events.length === 0 && hasMoreChanges(this.#store, this.start.minRev, this.#limits.maxEvents))
      return "tooManyEvents";
    const [maxRows, maxBytes] = [this.events.length + STEP_ROWS, this.#bytes + STEP_BYTES];
    let end: ReaderState | undefined;
    this.#store.backend.range("key", this.#cursor, encodeRevision({ main: this.last + 1, sub: 0 }), (key, row) => {
      if (this.events.length < maxRows && this.#bytes < maxBytes) end = this.#add(key, row);
      else [end, this.#cursor] = ["unfinished", Uint8Array.from(key)];
      return end === undefined;
    });
    return end ?? "done";
  }

  /** Adds a row to the page and returns undefined, or ends the page. */
  #add(revision: Uint8Array, row: Uint8Array): ReaderState | undefined {
    const main = mainOf(revision);
    if (main !== this.#main) {
      if (this.#isFull) return this.#endBefore(main);
      this.#main = main;
      this.#weight = 0;
      this.#previousBytes = 0;
      this.#revisions++;
    }
    const key = rowKey(row);
    this.#weight += eventWeight(key);
    const event = this.#eventOf({ key, main, sub: subOf(revision), tombstone: isTombstone(revision), row });
    const previousBytes = this.start.prevKv ? event.previousBytes() : 0;
    this.#previousBytes += previousBytes;
    const isLarge = this.#weight > LARGE_REVISION.weight || this.#previousBytes > LARGE_REVISION.previousBytes;
    if (isLarge && main > this.start.minRev) return this.#endBefore(main);
    if (this.#weight > this.#limits.maxEvents) return "tooManyEvents";
    if (isLarge && this.#previousBytes > this.#limits.maxPreviousBytes) return "tooManyPrevious";
    this.#bytes += row.length + previousBytes;
    this.events.push(event);
    return undefined;
  }

  get #isFull(): boolean {
    const { revisions, rows, bytes } = this.#limits;
    return this.#revisions >= revisions || this.events.length >= rows || this.#bytes >= bytes;
  }

  #endBefore(main: number): ReaderState {
    this.events.length = this.events.findLastIndex(({ change }) => change.main < main) + 1;
    this.last = main - 1;
    return "done";
  }
}

/** Returns true if a revision has more than `count` changes. This reads none of them. */
function hasMoreChanges({ backend }: Store, main: number, count: number): boolean {
  const exists = (tombstone: boolean): boolean =>
    backend.get("key", encodeRevision({ main, sub: count }, tombstone)) !== undefined;
  return Number.isFinite(count) && (exists(true) || exists(false));
}
