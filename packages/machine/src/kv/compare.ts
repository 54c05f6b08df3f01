/** Evaluates the compares of a transaction over a view of the keyspace. Read-only. */
import { compareBytes, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import {
  type Budget,
  evaluateRange,
  type KeyIndex,
  LOOK_UNITS,
  RangeRun,
  type ReadView,
  rowUnits,
} from "@quorate/mvcc";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  decodeKeyValue,
  type KeyValue,
  newKeyValue,
  newRangeRequest,
} from "@quorate/proto";
import type { Work } from "./work.ts";

/** Returns true if every compare holds at the view's revision. It yields whenever the budget is used up. */
export function* allHold(view: ReadView, compares: readonly Compare[], budget: Budget): Work<boolean> {
  // Evaluate the single-key compares first, because they are cheaper.
  for (const compare of compares) {
    if (compare.rangeEnd !== undefined) continue;
    if (budget.left <= 0) yield;
    if (!holds(view, compare, budget)) return false;
  }
  for (const compare of compares)
    if (compare.rangeEnd !== undefined && !(yield* holdsOfAll(view, compare, budget))) return false;
  return true;
}

function holds(view: ReadView, compare: Compare, budget: Budget): boolean {
  const { key } = compare;
  budget.left -= LOOK_UNITS;
  const index = view.index.get(latin1FromBytes(key));
  // The index describes the key's newest change. That change may be newer than the view, or still uncommitted. In that
  // case the compare must read the older revision from the backend.
  const isNewest = index === undefined || index.modMain <= view.currentRev;
  if (isNewest && !needsRow(compare)) return relates(compare, compareIndexed(index, compare));
  const row = evaluateRange(view, newRangeRequest({ key })).rows[0];
  if (row === undefined) return holdsForMissingKey(compare);
  budget.left -= rowUnits(row);
  return holdsOf(row, compare);
}

function* holdsOfAll(view: ReadView, compare: Compare, budget: Budget): Work<boolean> {
  const { key, rangeEnd } = compare;
  let keys = 0;
  let isEach = true;
  const comparer = {
    borrowsRows: true,
    push(row: Uint8Array): void {
      keys++;
      isEach &&= holdsOf(row, compare);
    },
  };
  const request = newRangeRequest({ key, rangeEnd, revision: view.currentRev, keysOnly: !needsRow(compare) });
  const run = new RangeRun(view, request, comparer);
  while (isEach && !run.step(budget)) yield;
  return keys === 0 ? holdsForMissingKey(compare) : isEach;
}

/** Returns true if the compared field is not in the index of the keys. */
function needsRow({ target }: Compare): boolean {
  return target === CompareTarget.VALUE || target === CompareTarget.LEASE;
}

function holdsOf(row: Uint8Array, compare: Compare): boolean {
  return relates(compare, compareField(decodeKeyValue(row), compare));
}

/** Evaluates a compare for a missing key. Any compare of the value fails, even NOT_EQUAL. Other fields count as 0. */
function holdsForMissingKey(compare: Compare): boolean {
  return compare.target !== CompareTarget.VALUE && relates(compare, compareField(newKeyValue(), compare));
}

/** Compares a key's version or revision with the operand. These fields are in the index, so no row is read. */
function compareIndexed(index: KeyIndex | undefined, { target, targetUnion }: Compare): number {
  const field = indexedField(index, target);
  switch (target) {
    case CompareTarget.VERSION:
      return field - (targetUnion?.kind === "version" ? targetUnion.value : 0);
    case CompareTarget.CREATE:
      return field - (targetUnion?.kind === "createRevision" ? targetUnion.value : 0);
    case CompareTarget.MOD:
      return field - (targetUnion?.kind === "modRevision" ? targetUnion.value : 0);
    default:
      return 0;
  }
}

/** A key's version, create revision or mod revision; 0 if the key does not exist. */
export function indexedField(index: KeyIndex | undefined, target: CompareTarget): number {
  if (index === undefined || index.version === 0) return 0;
  if (target === CompareTarget.MOD) return index.modMain;
  return target === CompareTarget.CREATE ? index.created : index.version;
}

/**
 * Compares a key's field with the operand. The result is negative if the field is less. A missing operand counts as 0
 * or as an empty value.
 */
function compareField(kv: KeyValue, { target, targetUnion: named }: Compare): number {
  switch (target) {
    case CompareTarget.VERSION:
      return kv.version - (named?.kind === "version" ? named.value : 0);
    case CompareTarget.CREATE:
      return kv.createRevision - (named?.kind === "createRevision" ? named.value : 0);
    case CompareTarget.MOD:
      return kv.modRevision - (named?.kind === "modRevision" ? named.value : 0);
    case CompareTarget.VALUE:
      return compareBytes(kv.value, named?.kind === "value" ? named.value : EMPTY_BYTES);
    case CompareTarget.LEASE: {
      const lease = named?.kind === "lease" ? named.value : 0n;
      return kv.lease < lease ? -1 : kv.lease > lease ? 1 : 0;
    }
    default:
      // Like etcd, treat an unknown target, which a newer client may send, as equal to the operand.
      return 0;
  }
}

/**
 * Returns true if a compare holds.
 * @param order negative if the key's field is less than the operand, positive if greater.
 */
export function relates({ result }: Pick<Compare, "result">, order: number): boolean {
  switch (result) {
    case CompareResult.EQUAL:
      return order === 0;
    case CompareResult.NOT_EQUAL:
      return order !== 0;
    case CompareResult.GREATER:
      return order > 0;
    case CompareResult.LESS:
      return order < 0;
    default:
      return true;
  }
}
