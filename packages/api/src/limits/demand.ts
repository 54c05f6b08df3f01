/** What the rates need to know of a request: who sent it, which keys it names, and its size. */
import type { KeyRange } from "@quorate/mvcc";
import type { Account } from "../account/account.ts";
import type { ActionKind, KeyOp } from "../account/action.ts";

/** What a request gets. The responses of each shape tend to have similar sizes. */
export type ReadShape = "key" | "range";

export type Demand = {
  /** Empty without a user, and for a login, whose name anybody can claim. */
  readonly user: string;
  readonly address: string;
  readonly kind: ActionKind;
  /** The request names these ranges, in any branch or comparison. */
  readonly ranges: KeyRange[];
  /** The request reads these ranges, not counting single keys. They make a writing transaction a read too. */
  readonly listed: KeyRange[];
  shape: ReadShape | undefined;
  /** Keys and values that it puts; of two branches the larger. */
  writtenBytes: number;
  /** All its keys and values, which stay in memory while it waits. */
  heldBytes: number;
};

/** @param watched for the events of a watch, which share their stream's account with other watches. */
export function demandOf({ user, origin, action }: Account, watched?: KeyRange): Demand {
  const demand: Demand = {
    user: action.kind === "login" ? "" : user,
    address: origin.address,
    kind: action.kind,
    ranges: [],
    listed: [],
    shape: undefined,
    writtenBytes: 0,
    heldBytes: 0,
  };
  if (watched !== undefined) demand.ranges.push(watched);
  else if (action.op !== undefined) demand.writtenBytes = add(demand, action.op);
  return demand;
}

/** Returns the bytes that the operation writes at most. */
function add(demand: Demand, op: KeyOp): number {
  if (op.op === "txn") {
    for (const range of op.compare) addRange(demand, range);
    return Math.max(addAll(demand, op.success), addAll(demand, op.failure));
  }
  addRange(demand, op.range);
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
  demand.ranges.push(range);
  demand.heldBytes += range.from.length + (range.single ? 0 : range.to.length);
}
