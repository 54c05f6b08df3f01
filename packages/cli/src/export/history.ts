/** Computes the current revision and the number of live keys from the rows of the key bucket. */
import { latin1FromBytes } from "@quorate/base";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import type { Pair } from "@quorate/storage";

type History = { readonly revision: number; readonly keys: number };

/**
 * Counts the live keys while holding at most one revision's keys in memory. Before the compacted revision, one row
 * remains for each key. The compacted revision itself keeps all its changes. After it, all rows exist: a put with
 * version 1 creates a key, and a tombstone deletes a key.
 * @param compactedAt the revision of a finished compaction, or 0.
 */
export function historyOf(rows: Iterable<Pair>, compactedAt: number): History {
  // An empty store is at revision 1.
  let revision = Math.max(1, compactedAt);
  let keys = 0;
  const changed = new Set<string>();
  for (const { key, value } of rows) {
    const { main } = decodeRevision(key);
    revision = Math.max(revision, main);
    // --bump-revision leaves an empty row, which is not a key.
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
