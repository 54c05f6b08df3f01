/**
 * The set of keys that a role or a user may read or write. Ranges that overlap or touch are merged, so a permission
 * check usually needs only one binary search.
 *
 * Merging all roles of a user would give each user a copy of a large role. So a user's set refers to the ranges of its
 * large roles, and merges only those of the small ones.
 */
import { type KeyRange, type KeySet, type SortedKeys, singleKeyRange } from "@quorate/mvcc";

type Span = { readonly from: string; readonly to: string };
/** Ranges in key order. No two of them overlap or touch. */
type SpanList = readonly Span[];

/** A union copies the lists that have at most this many ranges. */
const MAX_COPIED_SPANS = 8;

export class KeySpans {
  /** The set is the union of these lists. */
  readonly #lists: readonly SpanList[];

  /** @param shared further ranges of the set, which are not copied. */
  constructor(ranges: readonly Span[], shared: readonly SpanList[] = []) {
    this.#lists = ranges.length === 0 ? shared : [joined(ranges), ...shared];
  }

  static union(sets: readonly KeySpans[]): KeySpans {
    if (sets.length === 1) return sets[0]!;
    const lists = sets.flatMap((set) => set.#lists);
    const isSmall = (list: SpanList): boolean => list.length <= MAX_COPIED_SPANS;
    return new KeySpans(
      lists.filter(isSmall).flat(),
      lists.filter((list) => !isSmall(list)),
    );
  }

  /**
   * Returns true if the set contains every key of the range. As in etcd, even an empty range must lie within one of the
   * set's merged ranges.
   */
  covers({ from, to, single }: KeyRange): boolean {
    if (single) return this.#endFrom(from) > from;
    if (from < to) return this.#coversUpTo(from, to);
    return this.#lists.some((list) => holdsKeyBefore(list, to)) && this.#coversUpTo(to, `${from}\0`);
  }

  /**
   * Returns true if the set contains all of `keys`. One key proves that for all others in its span, so the search skips
   * them. Its cost follows the number of spans that the keys are in, which is usually one.
   */
  coversAll(keys: KeySet | SortedKeys): boolean {
    if (!("firstFrom" in keys)) return [...keys].every((key) => this.covers(singleKeyRange(key)));
    for (let key = keys.firstFrom(""); key !== undefined;) {
      const end = this.#endFrom(key);
      if (end <= key) return false;
      key = keys.firstFrom(end);
    }
    return true;
  }

  #coversUpTo(from: string, to: string): boolean {
    for (let key = from; key < to;) {
      const end = this.#endFrom(key);
      if (end <= key) return false;
      key = end;
    }
    return true;
  }

  /** Returns the furthest end of the spans that contain `key`, or `key` itself if none does. */
  #endFrom(key: string): string {
    let end = key;
    for (const list of this.#lists) {
      const span = list[countFrom(list, key) - 1];
      if (span !== undefined && span.to > end) end = span.to;
    }
    return end;
  }
}

/** Returns the number of spans that start at or before `key`. */
function countFrom(list: SpanList, key: string): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (list[middle]!.from <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns true if a span starts before `key`, and extends at least to it. */
function holdsKeyBefore(list: SpanList, key: string): boolean {
  const span = list[countFrom(list, key) - 1];
  return span !== undefined && span.from < key && key <= span.to;
}

function joined(ranges: readonly Span[]): Span[] {
  const spans: Span[] = [];
  for (const { from, to } of ranges.toSorted((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))) {
    const last = spans.at(-1);
    if (last === undefined || last.to < from) spans.push({ from, to });
    else if (last.to < to) spans[spans.length - 1] = { from: last.from, to };
  }
  return spans;
}
