/**
 * Finds out whether a compaction would free almost nothing. An estimate could miss one large deleted value, and then
 * advise against the compaction that helps. So this file adds up the old rows, and gives up if that takes long.
 */
import { encodeRevision } from "../rows/revision.ts";
import type { Store } from "../store.ts";

const MAX_KEYS = 20_000;
const MAX_ROWS = 256;
const MAX_BYTES = 1024 * 1024;

/**
 * Returns true if the values that were replaced or deleted are known to take at most `limitBytes`.
 * @throws if a row is damaged.
 */
export function hasFewOldRevisions({ index, backend, compacting }: Store, limitBytes: number): boolean {
  if (compacting || index.size > MAX_KEYS) return false;
  const rows: Uint8Array[] = [];
  index.walk("", undefined, (key) => {
    for (let at = 0; at < key.length - 1 && rows.length <= MAX_ROWS; at++)
      if (!key.tombstoneAt(at)) rows.push(encodeRevision({ main: key.mainAt(at), sub: key.subAt(at) }));
    return rows.length <= MAX_ROWS;
  });
  if (rows.length > MAX_ROWS) return false;
  let bytes = 0;
  return rows.every((row) => {
    bytes += backend.get("key", row)?.length ?? 0;
    return bytes <= Math.min(limitBytes, MAX_BYTES);
  });
}
