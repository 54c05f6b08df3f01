/** Computes the current revision and the number of live keys from the rows of the key bucket. */
import { KeySet, latin1FromBytes } from "@quorate/base";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import type { Pair } from "@quorate/storage";

type History = { readonly revision: number; readonly keys: number };

/**
 * Counts the live keys, without holding them all in memory. The rows fall into three groups:
 * - Before the compacted revision, each key has only one row, so each row counts as a key.
 * - At the compacted revision, all changes remain. A set of this revision's keys tracks which of them survive.
 * - After it, no row is missing. A put with version 1 adds a key, and a tombstone removes a key.
 * @param compactedAt the revision of a finished compaction, or 0.
 */
export function historyOf(rows: Iterable<Pair>, compactedAt: number): History {
  // An empty store is at revision 1.
  let revision = Math.max(1, compactedAt);
  let keys = 0;
  const changed = new KeySet();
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
