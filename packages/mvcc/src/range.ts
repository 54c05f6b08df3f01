/**
 * What a range request means, as one function over a view: the same for a read of the store, a read inside a
 * transaction and each chunk of a stream. Keys come as rows, encoded KeyValues that can be copied into a response as
 * they are.
 */
import { endless } from "./budget.ts";
import type { RangeQuery, RangeResult, ReadView } from "./range-query.ts";
import { hasFilter, RangeRun, readableRevision } from "./range-run.ts";

/** Serves a range request in one go. @throws MvccError `Compacted`, `FutureRev`. */
export function evaluateRange(view: ReadView, query: RangeQuery): RangeResult {
  const isPlainGet = query.rangeEnd === undefined && !query.countOnly && !query.keysOnly && !query.uncounted;
  if (isPlainGet && !hasFilter(query)) return readKey(view, query);
  const rows: Uint8Array[] = [];
  const run = new RangeRun(view, query, rows);
  run.step(endless());
  return { rows, more: run.more, count: run.count };
}

/** Most reads are of one key, which needs neither an interval nor a string. */
function readKey(view: ReadView, { key, revision }: RangeQuery): RangeResult {
  const rev = readableRevision(view, revision);
  const revisions = view.index.getBytes(key, 0, key.length);
  const at = revisions?.find(rev) ?? -1;
  if (revisions === undefined || at < 0) return { rows: [], more: false, count: 0 };
  return { rows: [view.rows.get(revisions.mainAt(at), revisions.subAt(at))], more: false, count: 1 };
}
