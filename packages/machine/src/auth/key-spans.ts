/**
 * The set of keys that a user may read or write. Ranges that overlap or touch are merged, so a permission check needs
 * only one binary search.
 */
import { type KeyRange, type KeySet, type SortedKeys, singleKeyRange } from "@quorate/mvcc";

type Span = { readonly from: string; readonly to: string };

export class KeySpans {
  /** The merged ranges in key order. No two of them overlap or touch. */
  readonly #spans: readonly Span[];

  constructor(ranges: readonly KeyRange[]) {
    this.#spans = joined(ranges);
  }

  /**
   * Returns true if the set contains every key of the range. As in etcd, even an empty range must lie within one of the
   * set's ranges.
   */
  covers({ from, to, single }: KeyRange): boolean {
    const span = this.#lastFrom(from);
    return span !== undefined && from < span.to && (single || (span.from < to && to <= span.to));
  }

  /**
   * Returns true if the set contains all of `keys`. One key proves that for all others in its span, so the search skips
   * them. Its cost follows the number of spans that the keys are in, which is usually one.
   */
  coversAll(keys: KeySet | SortedKeys): boolean {
    if (!("firstFrom" in keys)) return [...keys].every((key) => this.covers(singleKeyRange(key)));
    for (let key = keys.firstFrom(""); key !== undefined;) {
      const span = this.#lastFrom(key);
      if (span === undefined || key >= span.to) return false;
      key = keys.firstFrom(span.to);
    }
    return true;
  }

  /** Returns the last span that starts at or before `key`. */
  #lastFrom(key: string): Span | undefined {
    let low = 0;
    let high = this.#spans.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#spans[middle]!.from <= key) low = middle + 1;
      else high = middle;
    }
    return this.#spans[low - 1];
  }
}

function joined(ranges: readonly KeyRange[]): Span[] {
  const spans: Span[] = [];
  for (const { from, to } of ranges.toSorted((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))) {
    const last = spans.at(-1);
    if (last === undefined || last.to < from) spans.push({ from, to });
    else if (last.to < to) spans[spans.length - 1] = { from: last.from, to };
  }
  return spans;
}
