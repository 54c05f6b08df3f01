/**
 * Validates KV requests. The checks look only at the request, never at stored data. Every API uses these same checks.
 * They run in etcd's order, so that a request with two faults gets the same error as in etcd.
 */
import { latin1FromBytes } from "@quorate/base";
import { IntervalTree, isEmptyRange, type KeyRange } from "@quorate/mvcc";
import type { Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from "@quorate/proto";
import { MachineError } from "../errors.ts";

/** The highest valid values of etcd's SortOrder and SortTarget enums. */
const MAX_SORT_ORDER = 2;
const MAX_SORT_TARGET = 4;

/**
 * @throws MachineError `EmptyKey`, `InvalidSortOption`.
 */
export function checkRange({ key, sortOrder, sortTarget }: RangeRequest): void {
  checkKey(key);
  if (!isEnum(sortOrder, MAX_SORT_ORDER) || !isEnum(sortTarget, MAX_SORT_TARGET))
    throw new MachineError("InvalidSortOption");
}

/**
 * @throws MachineError `EmptyKey`, `ValueProvided`, `LeaseProvided`.
 */
export function checkPut({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): void {
  checkKey(key);
  if (ignoreValue && value.length > 0) throw new MachineError("ValueProvided");
  if (ignoreLease && lease !== 0n) throw new MachineError("LeaseProvided");
}

/**
 * @throws MachineError `EmptyKey`.
 */
export function checkDeleteRange({ key }: DeleteRangeRequest): void {
  checkKey(key);
}

/**
 * Validates a transaction recursively.
 * @param maxOps Limit on the number of compares and on the length of each branch. A nested transaction gets this limit
 * minus the length of its parent's longest list.
 * @throws MachineError `TooManyOps`, `DuplicateKey`, or the error of an invalid operation.
 */
export function checkTxn(txn: TxnRequest, maxOps: number): void {
  checkTxnShape(txn, maxOps);
  // Check for duplicate keys. Like etcd, check each branch separately, because only one branch will run.
  collectChanges(txn.success);
  collectChanges(txn.failure);
}

function checkTxnShape({ compare, success, failure }: TxnRequest, maxOps: number): void {
  const width = Math.max(compare.length, success.length, failure.length);
  if (width > maxOps) throw new MachineError("TooManyOps");
  for (const { key } of compare as readonly Compare[]) checkKey(key);
  for (const op of success) checkOp(op, maxOps - width);
  for (const op of failure) checkOp(op, maxOps - width);
}

function checkOp({ request }: RequestOp, maxOps: number): void {
  switch (request?.kind) {
    case "requestRange":
      checkRange(request.value);
      break;
    case "requestPut":
      checkPut(request.value);
      break;
    case "requestDeleteRange":
      checkDeleteRange(request.value);
      break;
    case "requestTxn":
      checkTxnShape(request.value, maxOps);
      break;
    default:
      // etcd's error for an empty operation.
      throw new MachineError("KeyNotFound");
  }
}

/**
 * The keys that a list of operations may put or delete. `deletedRanges` is created only if a range of keys is deleted.
 */
type Changes = {
  readonly puts: Set<string>;
  readonly deletedKeys: Set<string>;
  deletedRanges: IntervalTree<KeyRange> | undefined;
};

const NO_CHANGES: Readonly<Changes> = { puts: new Set(), deletedKeys: new Set(), deletedRanges: undefined };

/**
 * Collects the keys that one branch changes. Throws `DuplicateKey` if a key is put twice, or is both put and deleted,
 * because the result would then depend on the order of the operations. Deletes may overlap each other.
 *
 * As in etcd, the branch's own deletes are collected first, then its nested transactions in order, and then its own
 * puts. Each put is checked against everything collected before it. The two branches of a nested transaction may put
 * the same key, because only one of them runs.
 */
function collectChanges(ops: readonly RequestOp[]): Readonly<Changes> {
  if (ops.length === 0) return NO_CHANGES;
  const changes: Changes = { puts: new Set(), deletedKeys: new Set(), deletedRanges: undefined };
  for (const { request } of ops) {
    if (request?.kind === "requestDeleteRange") addDelete(changes, literalInterval(request.value));
  }
  for (const { request } of ops) {
    if (request?.kind !== "requestTxn") continue;
    const then = collectChanges(request.value.success);
    const otherwise = collectChanges(request.value.failure);
    for (const key of then.puts) addPut(changes, key);
    for (const key of otherwise.puts) if (!then.puts.has(key)) addPut(changes, key);
    for (const { deletedKeys, deletedRanges } of [then, otherwise]) {
      for (const key of deletedKeys) changes.deletedKeys.add(key);
      deletedRanges?.visitAll((range) => addDelete(changes, range));
    }
  }
  for (const { request } of ops) {
    if (request?.kind === "requestPut") addPut(changes, latin1FromBytes(request.value.key));
  }
  return changes;
}

function addPut({ puts, deletedKeys, deletedRanges }: Changes, key: string): void {
  let isChanged = puts.has(key) || deletedKeys.has(key);
  deletedRanges?.stab(key, () => {
    isChanged = true;
  });
  if (isChanged) throw new MachineError("DuplicateKey");
  puts.add(key);
}

function addDelete(changes: Changes, range: KeyRange): void {
  if (range.single) changes.deletedKeys.add(range.from);
  else if (!isEmptyRange(range)) {
    changes.deletedRanges ??= new IntervalTree();
    if (changes.deletedRanges.get(range) === undefined) changes.deletedRanges.add(range, range);
  }
}

/**
 * Returns a delete's range as etcd's duplicate-key check sees it. That check takes the range end "\0" literally, so an
 * open-ended delete looks like an empty range. A transaction may therefore delete such a range and also put a key in
 * it, and both operations run in order. Clients can observe this behaviour, so we keep it.
 */
function literalInterval({ key, rangeEnd }: DeleteRangeRequest): KeyRange {
  const from = latin1FromBytes(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return { from, to: `${from}\0`, single: true };
  return { from, to: latin1FromBytes(rangeEnd), single: false };
}

function checkKey(key: Uint8Array): void {
  if (key.length === 0) throw new MachineError("EmptyKey");
}

function isEnum(value: number, max: number): boolean {
  return value >= 0 && value <= max;
}
