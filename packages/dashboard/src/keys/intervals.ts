/**
 * Keys, intervals of keys, and the intervals that a user may read or write. A key is a latin1 string with one character
 * for each byte, so that `<`, `slice` and `Map` work on bytes.
 */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { Bytes, Entry, KeyRange, Permission } from "@quorate/client";
import { encodeUtf8 } from "@quorate/proto";

/** A key with one character for each byte. Do not display it directly: use `KeyText` from path.tsx. */
export type Key = string;

/** The half-open range of keys [from, to). */
export type Interval = { readonly from: Key; readonly to: Key };

/** The keys that a user may read and write. Each list is sorted, and its intervals neither overlap nor adjoin. */
export type Rights = { readonly readable: readonly Interval[]; readonly writable: readonly Interval[] };

/** A string that sorts after every key, because no byte exceeds 0xff. */
const END = "\u0100";
/** The smallest possible key, since etcd does not allow an empty key. */
const LOWEST = "\0";

export function keyOf({ keyBytes }: Pick<Entry, "keyBytes">): Key {
  return latin1FromBytes(keyBytes);
}

/** The keys that start with `prefix`. */
export function under(prefix: Key): Interval {
  let last = prefix.length - 1;
  while (prefix[last] === "\xff") last--;
  const to = last < 0 ? END : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  return { from: prefix || LOWEST, to };
}

export function only(key: Key): Interval {
  return { from: key, to: key + LOWEST };
}

export function rangeOf({ from, to }: Interval): KeyRange {
  return { from: bytesFromLatin1(from), to: to === END ? undefined : bytesFromLatin1(to) };
}

/** The parts of `intervals` between `from` and `to`. */
export function clip(intervals: readonly Interval[], { from, to }: Interval): Interval[] {
  return intervals
    .map((one) => ({ from: one.from > from ? one.from : from, to: one.to < to ? one.to : to }))
    .filter((one) => one.from < one.to);
}

export function covers(intervals: readonly Interval[], { from, to }: Interval): boolean {
  return intervals.some((one) => one.from <= from && to <= one.to);
}

/**
 * Converts permissions to intervals. A key counts as writable only if it is also readable, because the dashboard always
 * writes with a compare-and-swap.
 */
export function rightsOf(permissions: readonly Permission[]): Rights {
  const granted = (except: Permission["access"]): Interval[] =>
    merge(permissions.filter(({ access }) => access !== except).map(({ keys }) => intervalOf(keys)));
  const readable = granted("write");
  return { readable, writable: granted("read").flatMap((interval) => clip(readable, interval)) };
}

/** The folders that contain `key`, outermost first. A folder ends with the separator. */
export function foldersOf(key: Key, separator: Key, most: number): Key[] {
  const folders: Key[] = [];
  for (let end = folderEnd(key, separator, 0); end >= 0 && folders.length < most; end = folderEnd(key, separator, end))
    folders.push(key.slice(0, end));
  return folders;
}

/**
 * Returns `key` up to and including its last separator. Separators are matched from the left, as in the tree. With the
 * separator `::`, the key `a:::b` is therefore in `a::`.
 */
export function folderOf(key: Key, separator: Key): Key {
  let last = 0;
  for (let end = 0; end >= 0; end = folderEnd(key, separator, end)) last = end;
  return key.slice(0, last);
}

/** Returns the index after the first separator at or after `start`, or -1 if there is none or `separator` is empty. */
export function folderEnd(key: Key, separator: Key, start: number): number {
  const at = separator === "" ? -1 : key.indexOf(separator, start);
  return at < 0 ? -1 : at + separator.length;
}

export function commonLength(a: Key, b: Key): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

export function compareKeys(a: Key, b: Key): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function intervalOf({ key, prefix, from, to }: KeyRange): Interval {
  const latin1 = (bytes: Bytes): Key => latin1FromBytes(typeof bytes === "string" ? encodeUtf8(bytes) : bytes);
  if (key !== undefined) return only(latin1(key));
  if (prefix !== undefined) return under(latin1(prefix));
  return { from: latin1(from) || LOWEST, to: to === undefined ? END : latin1(to) };
}

function merge(intervals: readonly Interval[]): Interval[] {
  const merged: Interval[] = [];
  for (const next of intervals.toSorted((a, b) => compareKeys(a.from, b.from))) {
    const last = merged.at(-1);
    if (last === undefined || last.to < next.from) merged.push(next);
    else if (last.to < next.to) merged[merged.length - 1] = { from: last.from, to: next.to };
  }
  return merged.filter(({ from, to }) => from < to);
}
