/**
 * Lists a page of a folder's children. etcd has no such call, so this file scans the keys and skips over subfolders. A
 * key range that has not been read yet is called a "gap". The scan reads the first few keys of a gap. If the last of
 * these keys is in a subfolder, the scan continues after that subfolder. The work therefore does not depend on the
 * number of keys in the subfolders.
 *
 * Skipping one subfolder per round trip would be slow. So the scan guesses the names of the next subfolders, and splits
 * the gap at those names. One transaction then reads many gaps.
 */
import {
  clip,
  commonLength,
  compareKeys,
  folderEnd,
  type Interval,
  type Key,
  keyOf,
  only,
  under,
} from "./intervals.ts";
import { BATCH, type Reader } from "./reader.ts";

/** A key or folder of the tree. The path alone is ambiguous, because `a/` can be both a key and a folder. */
export type Node = { readonly kind: "key" | "folder"; readonly path: Key };

export type Child =
  | { readonly kind: "key"; readonly path: Key; readonly hasLease: boolean }
  | { readonly kind: "folder"; readonly path: Key; readonly count: number };

export type Listing = {
  readonly children: readonly Child[];
  /** The numbers of keys before and after this page. */
  readonly before: number;
  readonly after: number;
};

export type ListRequest = {
  readonly prefix: Key;
  /** The string that divides keys into folders. Default: `/`. */
  readonly separator?: Key;
  /** The page begins with the first child whose path is not less than this key. */
  readonly start: Key;
  readonly size: number;
  /** The previous listing of this folder. Its subfolders need not be discovered again, which saves requests. */
  readonly known?: Listing | undefined;
};

/** A key range that has not been read yet. `previous` is the path of the child before it, if that is known. */
type Gap = Interval & { readonly limit: number; readonly previous?: Key | undefined };

/** To guess the next folder names, a character is incremented up to this many times. Nine covers all decimal digits. */
const GUESSES = 9;
const PROBE_LIMIT = 2;

/** The child of `prefix` that is `key` or contains it. */
export function childTowards(key: Key, prefix: Key, separator: Key = "/"): Node {
  const end = folderEnd(key, separator, prefix.length);
  return end < 0 ? { kind: "key", path: key } : { kind: "folder", path: key.slice(0, end) };
}

export function intervalOf({ kind, path }: Node): Interval {
  return kind === "folder" ? under(path) : only(path);
}

export async function list(reader: Reader, request: ListRequest): Promise<Listing> {
  const { prefix, start, size, known } = request;
  const whole = under(prefix);
  const from = compareKeys(start, whole.from) > 0 ? start : whole.from;
  const found = await scan(reader, request, firstGaps(reader, { from, to: whole.to }, size, known));
  const folders = found.filter(({ kind }) => kind === "folder");
  const last = found.at(-1);
  const end = last === undefined || found.length < size ? whole.to : intervalOf(last).to;
  const [before = 0, after = 0, ...counts] = await reader.counts([
    { from: whole.from, to: from },
    { from: end, to: whole.to },
    ...folders.map(intervalOf),
  ]);
  const children = found
    .map((child) => (child.kind === "folder" ? { ...child, count: counts.shift() ?? 0 } : child))
    .filter((child) => child.kind === "key" || child.count > 0);
  // Folders from the earlier listing were deleted, which leaves the page too short. List it again from scratch.
  if (known !== undefined && children.length < found.length && after > 0)
    return list(reader, { ...request, known: undefined });
  return { children, before, after };
}

/** Returns the subfolders that the previous listing found, and the key ranges between them, which must be read. */
function firstGaps({ readable }: Reader, page: Interval, size: number, known: Listing | undefined) {
  const found: Child[] = [];
  const gaps: Gap[] = [];
  let { from } = page;
  let keys = 0;
  const addGap = (to: Key, limit: number): void => {
    for (const part of clip(readable, { from, to })) gaps.push({ ...part, limit });
  };
  for (const child of known?.children ?? []) {
    if (child.path < page.from) continue;
    keys++;
    if (child.kind === "key") continue;
    addGap(child.path, keys);
    found.push(child);
    from = under(child.path).to;
    keys = 0;
  }
  addGap(page.to, Math.max(size - found.length, 1));
  return { found, gaps };
}

/** The first `size` children in order, without the counts of folders. */
async function scan(reader: Reader, { prefix, separator, size }: ListRequest, first: { found: Child[]; gaps: Gap[] }) {
  let { found, gaps } = first;
  while (gaps.length > 0) {
    const probes = nextProbes(gaps, size);
    const byPath = new Map(found.map((child) => [child.path, child]));
    const left: Gap[] = [];
    for (const [i, { entries, more }] of (await reader.firstKeys(probes)).entries()) {
      const children = entries.map((entry): Child => {
        const { kind, path } = childTowards(keyOf(entry), prefix, separator);
        if (kind === "folder") return { kind, path, count: 0 };
        return { kind, path, hasLease: entry.lease !== undefined };
      });
      for (const child of children) byPath.set(child.path, child);
      if (more) left.push(...restOf(probes[i]!, children, prefix.length, size));
    }
    found = [...byPath.values()].sort((a, b) => compareKeys(a.path, b.path)).slice(0, size);
    const lastWanted = found[size - 1]?.path;
    gaps = [...left, ...gaps.slice(probes.length)].filter(({ from }) => lastWanted === undefined || from < lastWanted);
  }
  return found;
}

/**
 * Picks the gaps that the next transaction reads. It takes gaps in order, until together they could return too many
 * keys.
 */
function nextProbes(gaps: readonly Gap[], size: number): Gap[] {
  let rows = 0;
  return gaps.slice(0, BATCH).filter(({ limit }) => {
    rows += limit;
    return rows - limit < size + BATCH;
  });
}

/** Returns the part of the key range `gap` that follows `children`, split into smaller ranges to be read next. */
function restOf(gap: Gap, children: readonly Child[], nameStart: number, size: number): Gap[] {
  const last = children.at(-1)!;
  const rest = { from: intervalOf(last).to, to: gap.to };
  if (rest.from >= rest.to) return [];
  // If the range has plain keys or small folders, one read finds many children, so ask for more keys next time.
  const isDense = last.kind === "key" || children[0]!.path !== last.path;
  const limit = isDense ? Math.min(gap.limit * 4, size) : PROBE_LIMIT;
  const previous = children.findLast(({ path }) => path !== last.path)?.path ?? gap.previous;
  const guesses = previous === undefined || last.kind === "key" ? [] : namesAfter(last.path, previous, nameStart);
  const bounds = [rest.from, ...guesses.filter((guess) => rest.from < guess && guess < rest.to), rest.to];
  return bounds.slice(1).map((to, i) => {
    const from = bounds[i]!;
    return i === 0 ? { from, to, limit, previous: last.path } : { from, to, limit: PROBE_LIMIT };
  });
}

/** Guesses the next names from the last two. After `a10/` and `a11/`, it returns `a12`, `a13`, ..., `a2`, `a3`, ... */
function namesAfter(path: Key, previous: Key, nameStart: number): Key[] {
  const differs = commonLength(path, previous);
  const names: Key[] = [];
  for (let at = differs; at >= Math.max(differs - 1, nameStart); at--) {
    const byte = path.charCodeAt(at);
    for (let next = byte + 1; next <= Math.min(byte + GUESSES, 0xff); next++)
      names.push(path.slice(0, at) + String.fromCharCode(next));
  }
  return names;
}
