/**
 * Estimates how much a write would add to a key range of the current store. Which branch of a transaction runs is
 * decided only when it is applied, so the larger branch counts.
 */

import { KeyMap } from "@quorate/base";
import { type Budget, contains, type KeyIndex, type RangeUsage, type Store, storedBytes } from "@quorate/mvcc";
import { type KeyOp, leavesOf, type PutOp, rangeOfPut } from "../call-record/action.ts";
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
  return op.op === "put" ? ofPut(op, scope) : ofOp(op, scope, new Credited());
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

/**
 * The stored keys whose size has been subtracted already. A key is known by its revision, because copying a long key
 * is slow. Each branch of a transaction has a set of its own, which also sees the keys of the enclosing branches.
 */
class Credited {
  readonly #outer: Credited | undefined;
  readonly #revisions = new Set<string>();

  constructor(outer?: Credited) {
    this.#outer = outer;
  }

  /** Returns false if the key was credited before. */
  add({ modMain, modSub }: KeyIndex): boolean {
    const revision = `${modMain}/${modSub}`;
    if (this.#has(revision)) return false;
    this.#revisions.add(revision);
    return true;
  }

  addAll(branch: Credited): void {
    for (const revision of branch.#revisions) this.#revisions.add(revision);
  }

  #has(revision: string): boolean {
    if (this.#revisions.has(revision)) return true;
    return this.#outer === undefined ? false : this.#outer.#has(revision);
  }
}

export function sumOf(a: Growth, b: Growth): Growth {
  return { keys: a.keys + b.keys, bytes: a.bytes + b.bytes };
}

export function leastOf(a: Growth, b: Growth): Growth {
  return { keys: Math.min(a.keys, b.keys), bytes: Math.min(a.bytes, b.bytes) };
}

function ofOp(op: KeyOp, scope: Scope, credited: Credited): Growth {
  switch (op.op) {
    case "get":
    case "watch":
      return NONE;
    case "put":
      return ofPut(op, scope, credited);
    case "delete":
      return overlaps(op.range, scope.usage.range) ? ofDeletion(op.range, scope, credited) : NONE;
    case "txn": {
      const [inSuccess, inFailure] = [new Credited(credited), new Credited(credited)];
      const success = ofAll(op.success, scope, inSuccess);
      const failure = ofAll(op.failure, scope, inFailure);
      credited.addAll(inSuccess);
      credited.addAll(inFailure);
      return { keys: Math.max(success.keys, failure.keys), bytes: Math.max(success.bytes, failure.bytes) };
    }
  }
}

function ofAll(ops: readonly KeyOp[], scope: Scope, credited: Credited): Growth {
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
function ofPut(put: PutOp, scope: Scope, credited?: Credited): Growth {
  const key = rangeOfPut(put).from;
  if (put.valueBytes === undefined || !contains(scope.usage.range, key)) return NONE;
  const bytes = scope.usage.countsBytes ? key.length + put.valueBytes : 0;
  const before = scope.store.index.get(key);
  if (before === undefined || before.version === 0 || credited?.add(before) === false) return { keys: 1, bytes };
  return { keys: 0, bytes: bytes - bytesOf(before, scope) };
}

/** Returns the negative growth of a deletion. `range` must overlap the quota's range. */
function ofDeletion(range: RangeUsage["range"], scope: Scope, credited: Credited): Growth {
  const { store, usage, budget } = scope;
  const sum = { keys: 0, bytes: 0 };
  const from = contains(usage.range, range.from) ? range.from : usage.range.from;
  const to = contains(usage.range, range.to) ? range.to : usage.range.to;
  if (budget.left <= 0 || from >= to) return NONE;
  store.index.walkAt(Number.POSITIVE_INFINITY, from, to, (index) => {
    budget.left -= DELETED_KEY_UNITS;
    if (credited.add(index)) {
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
