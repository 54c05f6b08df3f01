/**
 * Measures the space that each child of a prefix uses. etcd can count keys but cannot sum their sizes, so the keys are
 * read, up to a budget. The size of unread keys is estimated from the average of the keys that were read.
 */
import { clip, type Interval, type Key, keyOf, only, under } from "./intervals.ts";
import { intervalOf, list } from "./listing.ts";
import { mapFew, type Reader } from "./reader.ts";

/** The space used by one key or subfolder. All children beyond MAX_CHILDREN are combined into one of kind "rest". */
export type Share = {
  readonly kind: "key" | "folder" | "rest";
  readonly path: Key;
  readonly count: number;
  readonly readKeys: number;
  readonly readBytes: number;
  /** The key ranges that are still to be read. If there are none, the size is exact. */
  readonly unread: readonly Interval[];
};

const MAX_CHILDREN = 200;
/** The approximate limit on the keys and bytes that one call of `measure` reads. */
const BUDGET = { keys: 20_000, bytes: 16 * 1024 * 1024 } as const;
/** A Range request cannot be limited in bytes. So pages start small, and grow only if the values are small. */
const PAGE = { firstKeys: 4, growth: 4, mostKeys: 500, bytes: 512 * 1024 } as const;
const PAGES_PER_ROUND = 6;

export function bytesOf({ count, readKeys, readBytes, unread }: Share): number {
  return unread.length === 0 || readKeys === 0 ? readBytes : (readBytes / readKeys) * Math.max(count, readKeys);
}

/** Lists the keys and subfolders directly under `prefix`, with their key counts but without their sizes yet. */
export async function sharesOf(reader: Reader, prefix: Key, separator: Key = "/"): Promise<Share[]> {
  const { children, after } = await list(reader, { prefix, separator, start: "", size: MAX_CHILDREN });
  const share = (kind: Share["kind"], path: Key, count: number, keys: Interval): Share => {
    return { kind, path, count, readKeys: 0, readBytes: 0, unread: clip(reader.readable, keys) };
  };
  const shares = children.map((one) => share(one.kind, one.path, "count" in one ? one.count : 1, intervalOf(one)));
  const last = children.at(-1);
  if (last === undefined || after === 0) return shares;
  return [...shares, share("rest", last.path, after, { from: intervalOf(last).to, to: under(prefix).to })];
}

/**
 * Measures the children of a folder by reading their keys, up to BUDGET, and yields the results as they improve. It
 * first samples every child, and then prefers those that are estimated to have the most unread bytes.
 */
export async function* measure(reader: Reader, from: readonly Share[]): AsyncGenerator<readonly Share[], void> {
  let shares = from;
  const spent = (field: "readKeys" | "readBytes"): number =>
    shares.reduce((sum, share, i) => sum + share[field] - from[i]![field], 0);
  for (;;) {
    const hasBudget = spent("readKeys") < BUDGET.keys && spent("readBytes") < BUDGET.bytes;
    const next = shares
      .filter(({ unread, readKeys }) => unread.length > 0 && (hasBudget || readKeys === 0))
      .sort((a, b) => urgencyOf(b) - urgencyOf(a))
      .slice(0, PAGES_PER_ROUND);
    if (next.length === 0) return;
    const read = await mapFew(next, (share) => readPage(reader, share));
    shares = shares.map((share) => read[next.indexOf(share)] ?? share);
    yield shares;
  }
}

function urgencyOf(share: Share): number {
  return share.readKeys === 0 ? Number.MAX_VALUE : bytesOf(share) - share.readBytes;
}

async function readPage(reader: Reader, share: Share): Promise<Share> {
  const [interval, ...others] = share.unread as [Interval, ...Interval[]];
  const fitting = Math.ceil((PAGE.bytes * share.readKeys) / share.readBytes);
  const limit = share.readKeys === 0 ? PAGE.firstKeys : Math.min(share.readKeys * PAGE.growth, PAGE.mostKeys, fitting);
  const { entries, more } = await reader.range(interval, { limit });
  const unread = more ? [{ from: only(keyOf(entries.at(-1)!)).to, to: interval.to }, ...others] : others;
  const readKeys = share.readKeys + entries.length;
  const readBytes = entries.reduce((sum, { keyBytes, value }) => sum + keyBytes.length + value.length, share.readBytes);
  return { ...share, count: unread.length === 0 ? readKeys : share.count, readKeys, readBytes, unread };
}
