/**
 * Accounts for the pages of one commit. LMDB trusts its free list: a wrong entry makes it overwrite rows some time
 * later.
 *
 *     transaction (8) -> count (8) | entries (8 each)        an entry is 0, a page, or -length and a run's first page
 */
import { viewOf } from "@quorate/base";
import { HEADER_PAGES, shapeOf } from "./lmdb-layout.ts";
import type { LmdbPages } from "./lmdb-pages.ts";
import { LmdbWalk } from "./lmdb-walk.ts";

const WORD_BYTES = 8;

/** A set of page numbers. */
export class PageClaims {
  claimed = 0;
  readonly #limit: number;
  readonly #bits: Uint8Array;

  constructor(limit: number) {
    this.#limit = limit;
    this.#bits = new Uint8Array(Math.ceil(limit / 8));
  }

  /** Whether all these pages exist, and none is claimed. */
  isUnclaimed(first: number, count: number): boolean {
    if (first < HEADER_PAGES || first + count > this.#limit) return false;
    for (let page = first; page < first + count; page++)
      if ((this.#bits[page >>> 3]! & (1 << (page & 7))) !== 0) return false;
    return true;
  }

  /** Claims these pages. Returns false, and claims nothing, if any is out of range or already claimed. */
  claim(first: number, count: number): boolean {
    if (!this.isUnclaimed(first, count)) return false;
    for (let page = first; page < first + count; page++) this.#bits[page >>> 3]! |= 1 << (page & 7);
    this.claimed += count;
    return true;
  }
}

/**
 * Claims every page that the free list names.
 * @throws StorageError `Corrupt`
 */
export function claimFreePages(pages: LmdbPages, claims: PageClaims): void {
  const { freeTree, transaction } = pages.header;
  let records = 0;
  for (const walk = new LmdbWalk(pages, "free", shapeOf(freeTree)); walk.next(); records++) {
    const freedBy = walk.key.length === WORD_BYTES ? wordAt(viewOf(walk.key), 0) : 0;
    if (freedBy <= 0 || freedBy > transaction || !claimEntries(viewOf(walk.value()), claims))
      throw pages.damaged("its list of free pages is wrong");
  }
  if (records !== shapeOf(freeTree).rows) throw pages.damaged("its list of free pages has a wrong count");
}

function claimEntries(record: DataView, claims: PageClaims): boolean {
  const words = record.byteLength / WORD_BYTES;
  const count = Number.isInteger(words) && words > 0 ? wordAt(record, 0) : -1;
  if (count < 0 || count >= words) return false;
  for (let at = 1; at <= count; at++) {
    const entry = wordAt(record, at);
    if (entry > 0 && !claims.claim(entry, 1)) return false;
    if (entry < 0 && (++at >= words || !claims.claim(wordAt(record, at), -entry))) return false;
  }
  return true;
}

function wordAt(view: DataView, at: number): number {
  return view.getInt32(at * WORD_BYTES + 4, true) * 2 ** 32 + view.getUint32(at * WORD_BYTES, true);
}
