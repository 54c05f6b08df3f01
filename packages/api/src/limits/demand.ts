/** What the rate limits need to know of a request: who sent it, which keys it names, and its size. */
import { contains, type KeyRange } from "@quorate/mvcc";
import type { CallRecord } from "../call-record/account.ts";
import { type ActionKind, type KeyOp, rangeOfPut } from "../call-record/action.ts";
import { appended } from "./short-lists.ts";

/** The kind of a read, used to predict its response size. A `wide` read extends beyond the prefixes of a rule. */
export type ReadShape = "key" | "range" | "wide";

/** The part of a request's size that counts against one rate limit rule. */
export type Cost = Readonly<Pick<Demand, "shape" | "writtenBytes" | "heldBytes">>;

export type Demand = {
  /** The user's name. It is empty for an anonymous request, and for a login, because anybody can claim a name. */
  readonly user: string;
  readonly address: string;
  readonly kind: ActionKind;
  readonly op: KeyOp | undefined;
  /** All key ranges that the request names, in any branch or comparison. */
  ranges: KeyRange[];
  /**
   * The multi-key ranges that the request reads. A writing transaction with such a range also matches rules for reads.
   */
  readonly listed: KeyRange[];
  shape: ReadShape | undefined;
  /** The bytes of the keys and values that the request puts. For a transaction, the larger branch counts. */
  writtenBytes: number;
  /** The bytes of all keys and values of the request, which stay in memory while it waits. */
  heldBytes: number;
};

/**
 * Summarizes a request for the rate limits.
 * @param watched the watch's key range, when its events are being charged. All watches of a stream share one
 * `CallRecord`, so the range cannot be taken from there.
 */
export function demandOf({ user, origin, action }: CallRecord, watched?: KeyRange): Demand {
  const demand: Demand = {
    user: action.kind === "login" ? "" : user,
    address: origin.address,
    kind: action.kind,
    op: action.op,
    ranges: [],
    listed: [],
    shape: undefined,
    writtenBytes: 0,
    heldBytes: action.heldBytes ?? 0,
  };
  if (watched !== undefined) demand.ranges.push(watched);
  else if (action.op !== undefined) demand.writtenBytes = add(demand, action.op);
  return demand;
}

/**
 * Returns the part of a request's cost that falls within a rule's prefixes. Returns `demand` itself if the rule has no
 * prefixes, or if they cover all keys of the request.
 */
export function costWithin(prefixes: readonly KeyRange[], demand: Demand): Cost {
  if (prefixes.length === 0 || areWithin(prefixes, demand.ranges)) return demand;
  const { op, shape, heldBytes } = demand;
  return { shape: shape && "wide", writtenBytes: op === undefined ? 0 : writtenWithin(prefixes, op), heldBytes };
}

function areWithin(prefixes: readonly KeyRange[], ranges: readonly KeyRange[]): boolean {
  // The rule has already matched the request, so if the request has just one key, that key is within the prefixes.
  if (ranges.length === 1 && ranges[0]!.single) return true;
  return ranges.every(({ from, to }) => prefixes.some((prefix) => prefix.from <= from && to <= prefix.to));
}

function writtenWithin(prefixes: readonly KeyRange[], op: KeyOp): number {
  const sumOf = (ops: readonly KeyOp[]): number => ops.reduce((sum, inner) => sum + writtenWithin(prefixes, inner), 0);
  if (op.op === "txn") return Math.max(sumOf(op.success), sumOf(op.failure));
  if (op.op !== "put" || !prefixes.some((prefix) => contains(prefix, op.range.from))) return 0;
  return op.range.from.length + (op.valueBytes ?? 0);
}

/** Adds the operation's ranges and sizes to `demand`. Returns the most bytes that the operation can write. */
function add(demand: Demand, op: KeyOp): number {
  if (op.op === "txn") {
    for (const range of op.compare) addRange(demand, range);
    return Math.max(addAll(demand, op.success), addAll(demand, op.failure));
  }
  addRange(demand, op.op === "put" ? rangeOfPut(op) : op.range);
  if (op.op === "put") {
    demand.heldBytes += op.valueBytes ?? 0;
    return op.range.from.length + (op.valueBytes ?? 0);
  }
  if (op.op !== "get") return 0;
  if (!op.range.single) demand.listed.push(op.range);
  demand.shape = demand.listed.length > 0 ? "range" : "key";
  return 0;
}

function addAll(demand: Demand, ops: readonly KeyOp[]): number {
  return ops.reduce((sum, op) => sum + add(demand, op), 0);
}

function addRange(demand: Demand, range: KeyRange): void {
  demand.ranges = appended(demand.ranges, range);
  demand.heldBytes += range.from.length + (range.single ? 0 : range.to.length);
}
