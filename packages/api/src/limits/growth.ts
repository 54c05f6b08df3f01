/**
 * Estimates how much a write would add to a key range of the current store. Which branch of a transaction runs is
 * decided only when it is applied, so the larger branch counts.
 */

import { KeyMap, KeySet } from "@quorate/base";
import { type Budget, contains, type KeyIndex, type RangeUsage, type Store, storedBytes } from "@quorate/mvcc";
import { type KeyOp, leavesOf, type PutOp, rangeOfPut } from "../account/action.ts";
import { overlaps } from "./rules.ts";

export type Growth = { readonly keys: number; readonly bytes: number };

const NONE: Growth = { keys: 0, bytes: 0 };
/** The budget for scanning the keys that a transaction deletes: about 2,000 small keys. Further keys are ignored. */
const DELETION_UNITS = 50_000;
const DELETED_KEY_UNITS = 5;

type Scope = {
  readonly store: Store;
  readonly usage: Pick<RangeUsage, "range" | "countsBytes">;
  readonly budget: Budget;
};

/**
 * @param creditsDeletions whether to subtract what deletions free. That takes a scan, and can only lower the result.
 * @throws MvccError `Corrupt`.
 */
export function growthOf(op: KeyOp, store: Store, usage: Scope["usage"], creditsDeletions: boolean): Growth {
  const scope = { store, usage, budget: { left: creditsDeletions ? DELETION_UNITS : 0 } };
  return op.op === "put" ? ofPut(op, scope) : ofOp(op, scope, new KeySet());
}

/** Whether any branch puts or deletes a key of the range. */
export function writesTo(range: RangeUsage["range"], op: KeyOp): boolean {
  if (op.op === "put") return contains(range, rangeOfPut(op).from);
  if (op.op !== "txn") return op.op === "delete" && overlaps(range, op.range);
  return op.success.some((inner) => writesTo(range, inner)) || op.failure.some((inner) => writesTo(range, inner));
}

export function hasDeletion(op: KeyOp): boolean {
  return op.op === "txn" ? op.success.some(hasDeletion) || op.failure.some(hasDeletion) : op.op === "delete";
}

/**
 * An upper bound on the combined growth of several writes. If several writes put the same key, only the largest value
 * counts. The result is valid only until the store changes.
 */
export class JointGrowth {
  readonly #scope: Scope;
  readonly #byKey = new KeyMap<Growth>();
  #total = NONE;

  constructor(store: Store, usage: Scope["usage"]) {
    this.#scope = { store, usage, budget: { left: 0 } };
  }

  add(op: KeyOp): void {
    this.#total = this.#merge(op, this.#byKey);
  }

  /**
   * Returns the total growth including `op`, but does not change the stored total.
   * @param growth an upper bound on the growth of `op` alone.
   */
  with(op: KeyOp, growth: Growth): Growth {
    return leastOf(this.#merge(op, new KeyMap()), sumOf(this.#total, growth));
  }

  #merge(op: KeyOp, changed: KeyMap<Growth>): Growth {
    let total = this.#total;
    for (const leaf of leavesOf(op)) {
      if (leaf.op !== "put") continue;
      const key = rangeOfPut(leaf).from;
      const known = changed.get(key) ?? this.#byKey.get(key) ?? NONE;
      const { keys, bytes } = ofPut(leaf, this.#scope);
      const extra = { keys: Math.max(0, keys - known.keys), bytes: Math.max(0, bytes - known.bytes) };
      changed.set(key, sumOf(known, extra));
      total = sumOf(total, extra);
    }
    return total;
  }
}

export function sumOf(a: Growth, b: Growth): Growth {
  return { keys: a.keys + b.keys, bytes: a.bytes + b.bytes };
}

export function leastOf(a: Growth, b: Growth): Growth {
  return { keys: Math.min(a.keys, b.keys), bytes: Math.min(a.bytes, b.bytes) };
}

/** @param credited the keys whose present size has been subtracted already. */
function ofOp(op: KeyOp, scope: Scope, credited: KeySet): Growth {
  switch (op.op) {
    case "get":
    case "watch":
      return NONE;
    case "put":
      return ofPut(op, scope, credited);
    case "delete":
      return overlaps(op.range, scope.usage.range) ? ofDeletion(op.range, scope, credited) : NONE;
    case "txn": {
      const inFailure = new KeySet();
      if (op.failure.length > 0) for (const key of credited.keys()) inFailure.add(key);
      const success = ofAll(op.success, scope, credited);
      const failure = ofAll(op.failure, scope, inFailure);
      for (const key of inFailure.keys()) credited.add(key);
      return { keys: Math.max(success.keys, failure.keys), bytes: Math.max(success.bytes, failure.bytes) };
    }
  }
}

function ofAll(ops: readonly KeyOp[], scope: Scope, credited: KeySet): Growth {
  const sum = { keys: 0, bytes: 0 };
  for (const op of ops) {
    const { keys, bytes } = ofOp(op, scope, credited);
    sum.keys += keys;
    sum.bytes += bytes;
  }
  return sum;
}

/**
 * Returns the keys and bytes that a put adds. In a transaction, `credited` has the keys whose current size was already
 * subtracted, so that it is not subtracted twice.
 */
function ofPut(put: PutOp, scope: Scope, credited?: KeySet): Growth {
  const key = rangeOfPut(put).from;
  if (put.valueBytes === undefined || !contains(scope.usage.range, key)) return NONE;
  const bytes = scope.usage.countsBytes ? key.length + put.valueBytes : 0;
  const before = credited?.has(key) ? undefined : scope.store.index.get(key);
  if (before === undefined || before.version === 0) return { keys: 1, bytes };
  credited?.add(key);
  return { keys: 0, bytes: bytes - bytesOf(before, scope) };
}

/** Returns the negative growth of a deletion. `range` must overlap the quota's range. */
function ofDeletion(range: RangeUsage["range"], scope: Scope, credited: KeySet): Growth {
  const { store, usage, budget } = scope;
  const sum = { keys: 0, bytes: 0 };
  const from = contains(usage.range, range.from) ? range.from : usage.range.from;
  const to = contains(usage.range, range.to) ? range.to : usage.range.to;
  if (budget.left <= 0 || from >= to) return NONE;
  store.index.scanLiving(from, to, (key, index) => {
    budget.left -= DELETED_KEY_UNITS;
    if (!credited.has(key)) {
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
