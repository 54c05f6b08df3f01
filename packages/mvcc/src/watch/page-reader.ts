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

/** `maxEvents` limits the weight of one revision's events. */
type Limits = PageLimits & { readonly maxEvents: number };

/** "tooLarge" means that the first revision exceeds `maxEvents`. */
type ReaderState = "unfinished" | "done" | "tooLarge";

/** A revision that weighs more than this always starts a new page, because only a first revision can be refused. */
const LARGE_REVISION = 1_000;
const STEP_ROWS = 5_000;
const STEP_BYTES = 4 * 1024 * 1024;

export class PageReader {
  readonly first: number;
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
  /** The revision of the last row that was read, and the weight of its events so far. */
  #main = 0;
  #weight = 0;

  constructor(store: Store, first: number, limits: Limits, eventOf: (change: Change) => WatchEvent) {
    this.first = first;
    // Stop after the current revision, because an open transaction may already have written later rows.
    this.last = store.currentRev;
    this.#store = store;
    this.#limits = limits;
    this.#eventOf = eventOf;
    this.#cursor = encodeRevision({ main: first, sub: 0 });
  }

  step(): ReaderState {
    if (this.events.length === 0 && hasMoreChanges(this.#store, this.first, this.#limits.maxEvents)) return "tooLarge";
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
      this.#revisions++;
    }
    const key = rowKey(row);
    this.#weight += eventWeight(key);
    if (main > this.first && this.#weight > LARGE_REVISION) return this.#endBefore(main);
    if (this.#weight > this.#limits.maxEvents) return "tooLarge";
    this.#bytes += row.length;
    this.events.push(this.#eventOf({ key, main, sub: subOf(revision), tombstone: isTombstone(revision), row }));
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
