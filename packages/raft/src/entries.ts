/** Measures entries, by payload size or by encoded size, and cuts a list of entries to a size limit. */
import { type Entry, sizeEntry } from "@quorate/proto";

/** The payload size of an entry. The limits on uncommitted and in-flight bytes use this measure. */
export function payloadSize(entry: Entry): number {
  return entry.data === undefined ? 0 : entry.data.length;
}

/** The total payload size. */
export function payloadsSize(entries: readonly Entry[]): number {
  let size = 0;
  for (let i = 0; i < entries.length; i++) size += payloadSize(entries[i]!);
  return size;
}

/** The total encoded size. The limits on messages and Readys use this measure. */
export function entriesSize(entries: readonly Entry[]): number {
  let size = 0;
  for (let i = 0; i < entries.length; i++) size += sizeEntry(entries[i]!);
  return size;
}

/**
 * Returns the longest prefix whose encoded size is within `maxSize`, but at least one entry. If all entries fit, it
 * returns the same array instead of a copy.
 */
export function limitSize(entries: Entry[], maxSize: number): Entry[] {
  const end = limitedEnd(entries, { from: 0, to: entries.length, maxSize });
  return end === entries.length ? entries : entries.slice(0, end);
}

/** Copies the longest prefix of `entries[from, to)` that fits in `maxSize` encoded bytes, but at least one entry. */
export function sliceLimited(entries: readonly Entry[], from: number, to: number, maxSize: number): Entry[] {
  return entries.slice(from, limitedEnd(entries, { from, to, maxSize }));
}

/**
 * Returns the end position of the longest prefix of `entries[from, to)` that fits in `maxSize` encoded bytes. The first
 * entry is included even if it is larger.
 */
function limitedEnd(
  entries: readonly Entry[],
  { from, to, maxSize }: { readonly from: number; readonly to: number; readonly maxSize: number },
): number {
  if (to - from <= 1 || maxSize === Number.POSITIVE_INFINITY) return to;
  let size = sizeEntry(entries[from]!);
  for (let i = from + 1; i < to; i++) {
    size += sizeEntry(entries[i]!);
    if (size > maxSize) return i;
  }
  return to;
}
