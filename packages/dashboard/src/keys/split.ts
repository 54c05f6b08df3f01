/**
 * Splits an interval by its number of keys. etcd cannot return the n-th key, but it counts the keys between any bounds.
 * Keys share long prefixes, so evenly spaced bounds would leave all keys in one piece. The bounds therefore follow a
 * key at the start of the interval: there is one after each of that key's prefixes.
 */
import { commonLength, type Interval, type Key, under } from "./intervals.ts";
import type { Reader } from "./reader.ts";

/** All the counts of one split fit into one transaction. */
const PREFIX_BOUNDS = 32;
const EVEN_BOUNDS = 24;

/**
 * Returns pieces that together have all keys of the interval. Neighbours are joined while they have at most `mostKeys`.
 * A piece with more keys can be split again.
 */
export async function splitByCount(reader: Reader, interval: Interval, mostKeys: number): Promise<Interval[]> {
  const bounds = [interval.from, ...boundsIn(interval)];
  const pieces = bounds.map((from, i) => ({ from, to: bounds[i + 1] ?? interval.to }));
  const joined: (Interval & { readonly count: number })[] = [];
  for (const [i, count] of (await reader.counts(pieces)).entries()) {
    const [piece, last] = [pieces[i]!, joined.at(-1)];
    if (count === 0) continue;
    if (last === undefined || last.count + count > mostKeys) joined.push({ ...piece, count });
    else joined[joined.length - 1] = { from: last.from, to: piece.to, count: last.count + count };
  }
  return joined;
}

function boundsIn({ from, to }: Interval): Key[] {
  const endAfter = (length: number): Key => under(from.slice(0, length)).to;
  // All keys of the interval share the first `depth` bytes.
  let depth = commonLength(from, to);
  while (depth < from.length && endAfter(depth + 1) >= to) depth++;
  const shared = from.slice(0, depth);
  const first = from.charCodeAt(depth) || 0;
  const span = (to.startsWith(shared) ? to.charCodeAt(depth) : 0x100) - first;
  const bounds = [
    ...Array.from({ length: PREFIX_BOUNDS }, (_, i) => endAfter(depth + 1 + i)),
    ...Array.from({ length: EVEN_BOUNDS }, (_, i) => shared + String.fromCharCode(first + (i * span) / EVEN_BOUNDS)),
  ];
  return [...new Set(bounds)].filter((bound) => bound > from && bound < to).sort();
}
