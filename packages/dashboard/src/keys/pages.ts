/** Reads key ranges in bounded pages. Each page uses the current revision, so a compaction cannot fail the scan. */
import type { Entry } from "@quorate/client";
import { type Interval, keyOf, only } from "./intervals.ts";
import type { Reader } from "./reader.ts";

/** A page of entries. `rest` has the key ranges that are still to be read. */
export type Page = { readonly entries: readonly Entry[]; readonly rest: readonly Interval[] };

/**
 * The first page is small, because the values may be large and a Range request has no limit in bytes. Later pages grow
 * to save requests, because for each request etcd counts all remaining keys of the range.
 */
const PAGE = { firstKeys: 16, growth: 4, mostKeys: 5_000, mostValues: 500, bytes: 1024 * 1024 } as const;

export async function* pagesOf(
  reader: Reader,
  intervals: readonly Interval[],
  keysOnly: boolean,
): AsyncGenerator<Page, void> {
  const most = keysOnly ? PAGE.mostKeys : PAGE.mostValues;
  let rest = intervals;
  let limit: number = PAGE.firstKeys;
  while (rest.length > 0) {
    const [interval, ...others] = rest as [Interval, ...Interval[]];
    const { entries, more } = await reader.range(interval, { limit, keysOnly });
    rest = more ? [{ from: only(keyOf(entries.at(-1)!)).to, to: interval.to }, ...others] : others;
    const bytes = entries.reduce((sum, { keyBytes, value }) => sum + keyBytes.length + value.length, 0);
    if (more) limit = Math.min(limit * PAGE.growth, most, Math.ceil((PAGE.bytes * entries.length) / bytes));
    yield { entries, rest };
  }
}
