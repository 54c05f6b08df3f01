/**
 * Checks that no page of an LMDB file is both free and in use, or is listed as free twice. LMDB trusts its free list,
 * so a wrong entry would make it overwrite rows some time later. A row of the free list is:
 *
 *     transaction (8) -> count (8) | entries (8 each)
 *
 * A positive entry is the number of a free page. A negative entry -N stands for N consecutive free pages, and the next
 * entry is the number of the first page. An entry of 0 is unused.
 */
import { viewOf } from "@quorate/base";
import { HEADER_PAGES, shapeOf } from "./lmdb-layout.ts";
import type { LmdbPages } from "./lmdb-pages.ts";
import { LmdbWalk } from "./lmdb-walk.ts";

const WORD_BYTES = 8;

/** The set of claimed pages: those that have been found so far in a tree or in the free list. */
export class PageClaims {
  claimed = 0;
  readonly #limit: number;
  readonly #bits: Uint8Array;

  constructor(limit: number) {
    this.#limit = limit;
    this.#bits = new Uint8Array(Math.ceil(limit / 8));
  }

  /** Returns true if all these pages are within the file, and none of them is in the set yet. */
  isUnclaimed(first: number, count: number): boolean {
    if (first < HEADER_PAGES || first + count > this.#limit) return false;
    for (let page = first; page < first + count; page++)
      if ((this.#bits[page >>> 3]! & (1 << (page & 7))) !== 0) return false;
    return true;
  }

  /** Adds these pages to the set. Returns false, and adds nothing, if any is out of range or already in the set. */
  claim(first: number, count: number): boolean {
    if (!this.isUnclaimed(first, count)) return false;
    for (let page = first; page < first + count; page++) this.#bits[page >>> 3]! |= 1 << (page & 7);
    this.claimed += count;
    return true;
  }
}

/**
 * Adds every page on LMDB's free list to `claims`.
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
