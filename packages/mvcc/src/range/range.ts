/**
 * Evaluates a range request against a ReadView. The same code serves a plain read, a read inside a transaction, and
 * each chunk of a streamed range. The results are rows, which are encoded KeyValues that can be copied into a response
 * unchanged.
 */
import { endless } from "../budget.ts";
import type { RangeQuery, RangeResult, ReadView } from "./range-query.ts";
import { hasFilter, RangeRun, readableRevision } from "./range-run.ts";

/**
 * Serves a range request in one go.
 * @throws MvccError `Compacted`, `FutureRev`.
 */
export function evaluateRange(view: ReadView, query: RangeQuery): RangeResult {
  const isPlainGet = query.rangeEnd === undefined && !query.countOnly && !query.keysOnly && !query.uncounted;
  if (isPlainGet && !hasFilter(query)) return readKey(view, query);
  const rows: Uint8Array[] = [];
  const run = new RangeRun(view, query, rows);
  run.step(endless());
  return { rows, more: run.more, count: run.count };
}

/** A fast path for reading one key, which is the most common request. It builds no KeyRange and no key string. */
function readKey(view: ReadView, { key, revision }: RangeQuery): RangeResult {
  const rev = readableRevision(view, revision);
  const revisions = view.index.getBytes(key, 0, key.length);
  const at = revisions?.find(rev) ?? -1;
  if (revisions === undefined || at < 0) return { rows: [], more: false, count: 0 };
  return { rows: [view.rows.get(revisions.mainAt(at), revisions.subAt(at))], more: false, count: 1 };
}
