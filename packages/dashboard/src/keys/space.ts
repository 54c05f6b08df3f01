/**
 * Measures the space that each child of a prefix uses. etcd can count keys but cannot sum their sizes, so the keys are
 * read, up to a budget, and the rest is estimated. A folder's first keys may be unlike its others. So a large folder is
 * first split into parts with similar numbers of keys, and each part is estimated from the keys that were read in it.
 */
import { clip, type Interval, type Key, keyOf, only, under } from "./intervals.ts";
import { intervalOf, list } from "./listing.ts";
import { mapFew, type Reader } from "./reader.ts";
import { splitByCount } from "./split.ts";

/** Keys that have not been read. `sample` is known once the keys just before them have been read. */
type Part = Interval & { readonly sample?: Sample };
/** `count` is the number of keys in the part. The other fields describe the last page that was read. */
type Sample = { readonly count: number; readonly pageKeys: number; readonly meanBytes: number };

/** The space used by one key or subfolder. All children beyond MAX_CHILDREN are combined into one of kind "rest". */
export type Share = {
  readonly kind: "key" | "folder" | "rest";
  readonly path: Key;
  readonly count: number;
  readonly readKeys: number;
  readonly readBytes: number;
  /** The key ranges that are still to be read. If there are none, the size is exact. */
  readonly unread: readonly Part[];
  /** How often a part has been split. */
  readonly splits: number;
};

const MAX_CHILDREN = 200;
/** The approximate limit on the keys and bytes that one call of `measure` reads. */
const BUDGET = { keys: 20_000, bytes: 16 * 1024 * 1024 } as const;
/** A Range request cannot be limited in bytes. So pages start small, and grow only if the values are small. */
const PAGE = { firstKeys: 4, growth: 4, mostKeys: 500, bytes: 512 * 1024 } as const;
const PAGES_PER_ROUND = 6;
/** A folder is split into about this many parts. The splits are limited, as odd names can need any number. */
const SPREAD = { parts: 8, mostSplits: 12, bytes: 2 * 1024 * 1024 } as const;

export function bytesOf({ count, readKeys, readBytes, unread }: Share): number {
  if (unread.length === 0 || readKeys === 0) return readBytes;
  const unsampledKeys = unread.reduce((rest, { sample }) => rest - (sample?.count ?? 0), count - readKeys);
  const sampledBytes = unread.reduce((sum, part) => sum + estimateOf(part), 0);
  return readBytes + sampledBytes + (readBytes / readKeys) * Math.max(0, unsampledKeys);
}

function estimateOf({ sample }: Part): number {
  return sample === undefined ? 0 : sample.count * sample.meanBytes;
}

/** Lists the keys and subfolders directly under `prefix`, with their key counts but without their sizes yet. */
export async function sharesOf(reader: Reader, prefix: Key, separator: Key = "/"): Promise<Share[]> {
  const { children, after } = await list(reader, { prefix, separator, start: "", size: MAX_CHILDREN });
  const share = (kind: Share["kind"], path: Key, count: number, keys: Interval): Share => {
    return { kind, path, count, readKeys: 0, readBytes: 0, splits: 0, unread: clip(reader.readable, keys) };
  };
  const shares = children.map((one) => share(one.kind, one.path, "count" in one ? one.count : 1, intervalOf(one)));
  const last = children.at(-1);
  if (last === undefined || after === 0) return shares;
  return [...shares, share("rest", last.path, after, { from: intervalOf(last).to, to: under(prefix).to })];
}

/**
 * Measures the children of a folder by reading their keys, up to BUDGET, and yields the results as they improve. It
 * first samples across every child, and then prefers those that are estimated to have the most unread bytes.
 */
export async function* measure(reader: Reader, from: readonly Share[]): AsyncGenerator<readonly Share[], void> {
  let shares = from;
  const spent = (field: "readKeys" | "readBytes"): number =>
    shares.reduce((sum, share, i) => sum + share[field] - from[i]![field], 0);
  for (;;) {
    const hasBudget = spent("readKeys") < BUDGET.keys && spent("readBytes") < BUDGET.bytes;
    const next = shares
      .filter((share) => share.unread.length > 0 && (hasBudget || (isUneven(share) && share.readBytes < SPREAD.bytes)))
      .sort((a, b) => urgencyOf(b) - urgencyOf(a))
      .slice(0, PAGES_PER_ROUND);
    if (next.length === 0) return;
    const read = await mapFew(next, (share) => improve(reader, share));
    shares = shares.map((share) => read[next.indexOf(share)] ?? share);
    yield shares;
  }
}

function urgencyOf(share: Share): number {
  if (share.readKeys === 0) return Number.MAX_VALUE;
  return isUneven(share) ? Number.MAX_SAFE_INTEGER : bytesOf(share) - share.readBytes;
}

/** Whether the samples are not spread across the whole child yet. */
function isUneven(share: Share): boolean {
  return share.unread.some((part) => part.sample === undefined || isTooLarge(part, share));
}

function partKeysOf({ count }: Share): number {
  return Math.max(PAGE.firstKeys, count / SPREAD.parts);
}

function isTooLarge({ sample }: Part, share: Share): boolean {
  return sample !== undefined && sample.count > partKeysOf(share) && share.splits < SPREAD.mostSplits;
}

/** Takes one step: it samples a new part, or else splits the part with the most keys, or else reads on. */
async function improve(reader: Reader, share: Share): Promise<Share> {
  const unsampled = share.unread.find(({ sample }) => sample === undefined);
  if (unsampled !== undefined) return readPage(reader, share, unsampled);
  const largestBy = (size: (part: Part) => number): Part => share.unread.reduce((a, b) => (size(b) > size(a) ? b : a));
  const part = largestBy(({ sample }) => sample!.count);
  if (!isTooLarge(part, share)) return readPage(reader, share, largestBy(estimateOf));
  const unread = replaced(share, part, await splitByCount(reader, part, partKeysOf(share)));
  return { ...share, unread, splits: share.splits + 1 };
}

async function readPage(reader: Reader, share: Share, part: Part): Promise<Share> {
  const { entries, more, count } = await reader.range(part, { limit: limitAfter(part.sample) });
  const pageKeys = entries.length;
  const bytes = entries.reduce((sum, { keyBytes, value }) => sum + keyBytes.length + value.length, 0);
  const sample = { count: count - pageKeys, pageKeys, meanBytes: bytes / pageKeys };
  const unread = replaced(share, part, more ? [{ from: only(keyOf(entries.at(-1)!)).to, to: part.to, sample }] : []);
  const readKeys = share.readKeys + pageKeys;
  const total = unread.length === 0 ? readKeys : share.count;
  return { ...share, count: total, readKeys, readBytes: share.readBytes + bytes, unread };
}

function limitAfter(sample: Sample | undefined): number {
  if (sample === undefined) return PAGE.firstKeys;
  return Math.min(sample.pageKeys * PAGE.growth, PAGE.mostKeys, Math.ceil(PAGE.bytes / sample.meanBytes));
}

function replaced({ unread }: Share, part: Part, by: readonly Part[]): Part[] {
  return unread.flatMap((one) => (one === part ? by : [one]));
}
