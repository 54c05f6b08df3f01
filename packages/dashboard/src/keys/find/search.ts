/** Finds the keys that contain a substring. etcd has no such call, so this reads every key and keeps the matches. */
import { clip, type Interval, type Key, keyOf, under } from "../intervals.ts";
import { pagesOf } from "../pages.ts";
import type { Reader } from "../reader.ts";

export type Query = { readonly part: Key; readonly prefix: Key };

export type KeySearch = {
  readonly matches: readonly Key[];
  /** The number of keys read so far, out of the `total` that existed when the search began. */
  readonly read: number;
  readonly total: number;
  /** The key ranges that are still to be read. It is empty when the search is complete. */
  readonly rest: readonly Interval[];
};

/** A search pauses when its matches reach this number or this total size. */
export const MAX_MATCHES = 1_000;
const MAX_MATCH_BYTES = 8 * 1024 * 1024;

/**
 * Returns the index of `part` in `key`, or -1. The case of ASCII letters is ignored. Other bytes must match exactly,
 * because a key need not be text.
 */
export function indexOfPart(key: Key, part: Key): number {
  const lower = (text: Key): Key => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  return lower(key).indexOf(lower(part));
}

/** Yields the state of the search after each page of keys. Pass `last` to resume an earlier search. */
export async function* searchKeys(
  reader: Reader,
  { part, prefix }: Query,
  last?: KeySearch,
): AsyncGenerator<KeySearch, void> {
  const whole = under(prefix);
  const total = last?.total ?? (await reader.counts([whole]))[0]!;
  const first = last ?? { matches: [], read: 0, total, rest: clip(reader.readable, whole) };
  yield first;
  const matches = [...first.matches];
  let { read } = first;
  let bytes = matches.reduce((sum, key) => sum + key.length, 0);
  for await (const { entries, rest } of pagesOf(reader, first.rest, true)) {
    for (const key of entries.map(keyOf)) {
      if (indexOfPart(key, part) >= 0) {
        if (matches.length >= MAX_MATCHES || bytes >= MAX_MATCH_BYTES)
          return yield { matches, read, total, rest: clip(first.rest, { from: key, to: whole.to }) };
        matches.push(key);
        bytes += key.length;
      }
      read++;
    }
    yield { matches: [...matches], read, total, rest };
  }
}
