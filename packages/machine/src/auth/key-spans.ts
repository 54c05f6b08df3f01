/** The keys that a user may read or write: ranges, merged where they touch, so that a check costs one search. */
import type { KeyRange } from "@quorate/mvcc";

type Span = { readonly from: string; readonly to: string };

export class KeySpans {
  /** In order, with keys between them that belong to none. */
  readonly #spans: readonly Span[];

  constructor(ranges: readonly KeyRange[]) {
    this.#spans = joined(ranges);
  }

  /** Whether every key of an interval is among them. An empty interval has to lie inside, as in etcd. */
  covers({ from, to, single }: KeyRange): boolean {
    const span = this.#lastFrom(from);
    return span !== undefined && from < span.to && (single || (span.from < to && to <= span.to));
  }

  /** The last one that begins at a key or before it. */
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
