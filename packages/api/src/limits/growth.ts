/**
 * How much a write would add to an interval of the store as it is now. Which branch of a transaction runs is decided
 * only when it is applied, so the larger one counts.
 */
import { type Budget, contains, type KeyIndex, type RangeUsage, type Store, storedBytes } from "@quorate/mvcc";
import type { KeyOp } from "../account/action.ts";
import { overlaps } from "./rules.ts";

export type Growth = { readonly keys: number; readonly bytes: number };

type PutOp = Extract<KeyOp, { readonly op: "put" }>;

const NONE: Growth = { keys: 0, bytes: 0 };
/** Stands for the ID of a lease that the server has yet to grant. */
const UNKNOWN_LEASE = "0".repeat(16);
/** The work to find what a transaction's deletions free: about 2,000 small keys. Further keys are not credited. */
const DELETION_UNITS = 50_000;
const DELETED_KEY_UNITS = 5;

type Scope = {
  readonly store: Store;
  readonly usage: Pick<RangeUsage, "range" | "countsBytes">;
  readonly budget: Budget;
};

/** @param creditsDeletions costs more, and can only lower the result. @throws MvccError `Corrupt`. */
export function growthOf(op: KeyOp, store: Store, usage: Scope["usage"], creditsDeletions: boolean): Growth {
  return ofOp(op, { store, usage, budget: { left: creditsDeletions ? DELETION_UNITS : 0 } }, new Set());
}

/** The key of a put. That of a lock or campaign is its name and its lease. */
export function keyOfPut({ range, lease }: PutOp): string {
  if (range.single) return range.from;
  return range.from + (lease === 0n ? UNKNOWN_LEASE : lease.toString(16));
}

/** @param credited the keys whose present size has been subtracted already. */
function ofOp(op: KeyOp, scope: Scope, credited: Set<string>): Growth {
  switch (op.op) {
    case "get":
    case "watch":
      return NONE;
    case "put":
      return ofPut(op, scope, credited);
    case "delete":
      return overlaps(op.range, scope.usage.range) ? ofDeletion(op.range, scope, credited) : NONE;
    case "txn": {
      const inFailure = new Set(op.failure.length === 0 ? [] : credited);
      const success = ofAll(op.success, scope, credited);
      const failure = ofAll(op.failure, scope, inFailure);
      for (const key of inFailure) credited.add(key);
      return { keys: Math.max(success.keys, failure.keys), bytes: Math.max(success.bytes, failure.bytes) };
    }
  }
}

function ofAll(ops: readonly KeyOp[], scope: Scope, credited: Set<string>): Growth {
  const sum = { keys: 0, bytes: 0 };
  for (const op of ops) {
    const { keys, bytes } = ofOp(op, scope, credited);
    sum.keys += keys;
    sum.bytes += bytes;
  }
  return sum;
}

function ofPut(put: PutOp, scope: Scope, credited: Set<string>): Growth {
  const key = keyOfPut(put);
  if (put.valueBytes === undefined || !contains(scope.usage.range, key)) return NONE;
  const bytes = scope.usage.countsBytes ? key.length + put.valueBytes : 0;
  const before = credited.has(key) ? undefined : scope.store.index.get(key);
  if (before === undefined || before.version === 0) return { keys: 1, bytes };
  credited.add(key);
  return { keys: 0, bytes: bytes - bytesOf(before, scope) };
}

/** The range overlaps that of the usage. */
function ofDeletion(range: RangeUsage["range"], scope: Scope, credited: Set<string>): Growth {
  const { store, usage, budget } = scope;
  const sum = { keys: 0, bytes: 0 };
  const from = contains(usage.range, range.from) ? range.from : usage.range.from;
  const to = contains(usage.range, range.to) ? range.to : usage.range.to;
  if (budget.left <= 0 || from >= to) return NONE;
  store.index.scan(from, to, (key, index) => {
    budget.left -= DELETED_KEY_UNITS;
    if (index.version > 0 && !credited.has(key)) {
      credited.add(key);
      sum.keys--;
      sum.bytes -= bytesOf(index, scope, budget);
    }
    return budget.left > 0;
  });
  return sum;
}

function bytesOf(key: KeyIndex, { store, usage }: Scope, budget?: Budget): number {
  return usage.countsBytes ? storedBytes(store, key, budget) : 0;
}
