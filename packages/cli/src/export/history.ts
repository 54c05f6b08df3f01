/** What the rows of a keyspace's history come to: its revision, and how many keys exist. */
import { latin1FromBytes } from "@quorate/base";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import type { Pair } from "@quorate/storage";

type History = { readonly revision: number; readonly keys: number };

/**
 * Remembers no key of more than one revision, however many there are. Behind the last compaction every row is there: a put of version 1 begins a
 * key, and a tombstone ends one. Of the time before it one row is left for each key that existed then, and of its own revision what changed in that.
 * @param compactedAt the revision of a compaction that was finished, or 0
 */
export function historyOf(rows: Iterable<Pair>, compactedAt: number): History {
  // What an empty store begins with.
  let revision = Math.max(1, compactedAt);
  let keys = 0;
  const changed = new Set<string>();
  for (const { key, value } of rows) {
    const { main } = decodeRevision(key);
    revision = Math.max(revision, main);
    // A revision that was raised has an empty row.
    if (value.length === 0) continue;
    if (main < compactedAt) {
      keys++;
      continue;
    }
    const { key: name, version } = decodeKeyValue(value);
    if (main === compactedAt) {
      if (isTombstone(key)) changed.delete(latin1FromBytes(name));
      else changed.add(latin1FromBytes(name));
    } else if (isTombstone(key)) keys--;
    else if (version === 1) keys++;
  }
  return { revision, keys: keys + changed.size };
}
