/**
 * Validates KV requests, by the same rules wherever they come in. The checks read only the request, never data. Their
 * order is etcd's, because it decides which of two errors is reported.
 */
import { latin1FromBytes } from "@quorate/base";
import { IntervalTree, isEmptyRange, type KeyRange } from "@quorate/mvcc";
import type { Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from "@quorate/proto";
import { MachineError } from "../errors.ts";

/** The last of etcd's SortOrder and SortTarget. */
const MAX_SORT_ORDER = 2;
const MAX_SORT_TARGET = 4;

/** @throws MachineError `EmptyKey`, `InvalidSortOption`. */
export function checkRange({ key, sortOrder, sortTarget }: RangeRequest): void {
  checkKey(key);
  if (!isEnum(sortOrder, MAX_SORT_ORDER) || !isEnum(sortTarget, MAX_SORT_TARGET))
    throw new MachineError("InvalidSortOption");
}

/** @throws MachineError `EmptyKey`, `ValueProvided`, `LeaseProvided`. */
export function checkPut({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): void {
  checkKey(key);
  if (ignoreValue && value.length > 0) throw new MachineError("ValueProvided");
  if (ignoreLease && lease !== 0n) throw new MachineError("LeaseProvided");
}

/** @throws MachineError `EmptyKey`. */
export function checkDeleteRange({ key }: DeleteRangeRequest): void {
  checkKey(key);
}

/**
 * Validates a transaction recursively. @param maxOps its maximum width; each level subtracts its own for nested ones.
 * @throws MachineError of any operation, `TooManyOps`, `DuplicateKey`.
 */
export function checkTxn(txn: TxnRequest, maxOps: number): void {
  checkTxnShape(txn, maxOps);
  // etcd checks the branches separately: only one will run.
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

/** What a list of operations may change. Most deletions are of single keys, which need no tree. */
type Changes = {
  readonly puts: Set<string>;
  readonly deletedKeys: Set<string>;
  deletedRanges: IntervalTree<KeyRange> | undefined;
};

const NO_CHANGES: Readonly<Changes> = { puts: new Set(), deletedKeys: new Set(), deletedRanges: undefined };

/**
 * Collects what one branch changes, and refuses it if the result would depend on the order of operations: a key put
 * twice, or put and deleted. Deletes may overlap each other. Nested transactions come before the puts of their own
 * level, each against the deletes of this level and of its earlier siblings, and the two branches of one may put the
 * same key.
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
 * The interval as etcd's check reads it: with range_end "\0" it is [key, "\0"), which is empty. So a put after a delete
 * of "everything from here" passes, and both run in order; etcd's clients can see that it does.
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
