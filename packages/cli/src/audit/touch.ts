/** Decides whether one entry of a record's `keys` has touched the keys that a query asks for. */
import { type AuditKey, keyFromText, MAX_KEY_BYTES, prefixRange } from "@quorate/api";
import { type KeyRange, OPEN_END } from "@quorate/mvcc";

export type Touch = "yes" | "maybe" | "no";

export function touchOf(entry: AuditKey, wanted: KeyRange): Touch {
  const range = rangeOf(entry);
  if (!overlaps(range, wanted)) return "no";
  if (wanted.from <= range.from && range.to <= wanted.to) return "yes";
  if (entry.end !== undefined && entry.deleted !== undefined) return deletionTouch(entry, wanted);
  if (!entry.cut) return "yes";
  const isTooShort = entry.end === undefined && wanted.single && wanted.from.length <= MAX_KEY_BYTES;
  return isTooShort ? "no" : "maybe";
}

/**
 * Decides whether a range deletion removed a wanted key. The record lists only the first deleted keys, in byte order. A
 * record in version 1 of the log format lists no deleted keys.
 */
function deletionTouch({ deleted, deletedKeys = [] }: AuditKey, wanted: KeyRange): Touch {
  const keys = deletedKeys.map(keyFromText);
  if (keys.some((key) => wanted.from <= key && key < wanted.to)) return "yes";
  return keys.length === deleted || wanted.to <= (keys.at(-1) ?? "") ? "no" : "maybe";
}

/** Returns the key range of an entry. If the log has truncated a key, the range covers every possible original. */
function rangeOf({ key, end, cut }: AuditKey): KeyRange {
  const from = keyFromText(key);
  if (end === undefined) return cut ? prefixRange(from) : { from, to: `${from}\0`, single: true };
  if (end === "") return { from, to: OPEN_END, single: false };
  return { from, to: cut ? prefixRange(keyFromText(end)).to : keyFromText(end), single: false };
}

function overlaps(a: KeyRange, b: KeyRange): boolean {
  return a.from < a.to && a.from < b.to && b.from < a.to;
}
