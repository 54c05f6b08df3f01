/**
 * The expected response to a range request at a revision: the keys, their order, the count and `more`. The caller
 * checks that the revision is readable.
 *
 * Keys that tie on the sort target stay in key order. etcd leaves that unspecified, but Quorate does not, because a
 * response must not depend on the member that serves it.
 */
import { compareBytes, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import {
  type KeyValue,
  newRangeResponse,
  newResponseHeader,
  type RangeRequest,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import type { Interval, Keyspace } from "./keyspace.ts";

/**
 * The interval of a request. No range end means the key alone, and "\0" means all keys from the key on. An empty range
 * end is not encoded on the wire, so it counts as none.
 */
export function intervalOf(key: Uint8Array, rangeEnd: Uint8Array | undefined): Interval {
  const from = latin1FromBytes(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return { from, to: `${from}\0` };
  const to = latin1FromBytes(rangeEnd);
  return { from, to: to === "\0" ? undefined : to };
}

export function isWithin({ from, to }: Interval, key: string): boolean {
  return key >= from && (to === undefined || key < to);
}

/** @param current the reader's current revision, which is used for the header and is the default to read at. */
export function answerRange(keyspace: Keyspace, request: RangeRequest, current: number): RangeResponse {
  const revision = request.revision > 0 ? request.revision : current;
  const all = keyspace.within(intervalOf(request.key, request.rangeEnd), revision);
  const header = newResponseHeader({ revision: current });
  if (request.countOnly) return newRangeResponse({ header, count: all.length });
  const limit = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  const chosen = choose(all, request, limit);
  const kept = chosen.slice(0, limit);
  const kvs = request.keysOnly ? kept.map((kv) => ({ ...kv, value: EMPTY_BYTES })) : kept;
  return newRangeResponse({ header, kvs, more: chosen.length > limit, count: all.length });
}

/** Filters and sorts. If there are more keys than `limit`, the result has at least one more. */
function choose(all: readonly KeyValue[], request: RangeRequest, limit: number): readonly KeyValue[] {
  const { sortOrder, sortTarget } = request;
  const filtered = hasBounds(request) ? all.filter((kv) => isInBounds(kv, request)) : all;
  if (sortTarget === SortTarget.KEY && sortOrder !== SortOrder.DESCEND) return filtered;
  // etcd's quirk: with order NONE, the first limit + 1 keys are taken before they are sorted by another target.
  const isCutFirst = sortOrder === SortOrder.NONE && !hasBounds(request);
  const sorted = isCutFirst ? filtered.slice(0, limit + 1) : [...filtered];
  const compare = COMPARISONS[sortTarget];
  sorted.sort(sortOrder === SortOrder.DESCEND ? (a, b) => compare(b, a) : compare);
  return sorted;
}

function hasBounds(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 || maxCreateRevision !== 0;
}

/** Bounds are inclusive, and 0 means no bound. */
function isInBounds({ modRevision, createRevision }: KeyValue, request: RangeRequest): boolean {
  return (
    isBetween(modRevision, request.minModRevision, request.maxModRevision) &&
    isBetween(createRevision, request.minCreateRevision, request.maxCreateRevision)
  );
}

function isBetween(value: number, min: number, max: number): boolean {
  return (min === 0 || value >= min) && (max === 0 || value <= max);
}

const COMPARISONS: Readonly<Record<SortTarget, (a: KeyValue, b: KeyValue) => number>> = {
  [SortTarget.KEY]: (a, b) => compareBytes(a.key, b.key),
  [SortTarget.VERSION]: (a, b) => a.version - b.version,
  [SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
  [SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
  [SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
};
