/**
 * Chooses the branch of a transaction, and finds why it must be rejected. Both use the state before the transaction,
 * also for nested ones. Nothing here modifies the state.
 */
import { compareBytes, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  newKeyValue,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";
import { callOf, type InnerCall, writesIn } from "../history/txn-parts.ts";
import type { Interval, Keyspace } from "./keyspace.ts";
import { intervalOf, isWithin } from "./model-range.ts";
import { REFUSALS, type Refusal } from "./model-result.ts";

/** A transaction with its branch chosen. */
export type Branch = { readonly succeeded: boolean; readonly steps: readonly Step[] };
export type Step =
  | Exclude<InnerCall, { readonly kind: "txn" }>
  | { readonly kind: "txn"; readonly branch: Branch }
  /** An operation without a request. */
  | { readonly kind: "empty" };

/** The state before a transaction. */
export type TxnBase = {
  readonly keyspace: Keyspace;
  readonly revision: number;
  readonly compactRevision: number;
  readonly leases: ReadonlyMap<bigint, unknown>;
};

export function takeBranch(keyspace: Keyspace, revision: number, { compare, success, failure }: TxnRequest): Branch {
  const succeeded = compare.every((one) => doesHold(keyspace, revision, one));
  const taken = succeeded ? success : failure;
  return { succeeded, steps: taken.map((op) => toStep(keyspace, revision, op)) };
}

function toStep(keyspace: Keyspace, revision: number, op: RequestOp): Step {
  const call = callOf(op);
  if (call === undefined) return { kind: "empty" };
  return call.kind === "txn" ? { kind: "txn", branch: takeBranch(keyspace, revision, call.request) } : call;
}

/** All steps in execution order, with nested transactions inlined. */
export function flatten({ steps }: Branch): Step[] {
  return steps.flatMap((step) => (step.kind === "txn" ? flatten(step.branch) : [step]));
}

/** Why the branch must be rejected, if it must. Puts are checked before ranges. */
export function refusalOf(base: TxnBase, branch: Branch): Refusal | undefined {
  const steps = flatten(branch);
  if (steps.some(({ kind }) => kind === "empty")) return REFUSALS.keyNotFound;
  return putRefusal(base, steps) ?? rangeRefusal(base, steps);
}

/**
 * A put with `ignoreValue` may follow a delete of its key, because validation misses the overlap if the delete is
 * open-ended. etcd crashes in that case, so the order of these errors is Quorate's choice.
 */
function putRefusal({ keyspace, revision, leases }: TxnBase, steps: readonly Step[]): Refusal | undefined {
  const deleted: Interval[] = [];
  for (const step of steps) {
    if (step.kind === "deleteRange") deleted.push(intervalOf(step.request.key, step.request.rangeEnd));
    if (step.kind !== "put") continue;
    const { key, lease, ignoreValue, ignoreLease } = step.request;
    const name = latin1FromBytes(key);
    const isThere = keyspace.at(name, revision) !== undefined && !deleted.some((interval) => isWithin(interval, name));
    if ((ignoreValue || ignoreLease) && !isThere) return REFUSALS.keyNotFound;
    if (lease !== 0n && !leases.has(lease)) return REFUSALS.leaseNotFound;
  }
  return undefined;
}

/** In a transaction, any revision except 0 is taken literally, even a negative one. */
function rangeRefusal({ revision: current, compactRevision }: TxnBase, steps: readonly Step[]): Refusal | undefined {
  for (const step of steps) {
    if (step.kind !== "range" || step.request.revision === 0) continue;
    if (step.request.revision > current) return REFUSALS.futureRevision;
    if (step.request.revision < compactRevision) return REFUSALS.compacted;
  }
  return undefined;
}

/** Whether either branch has a put, for the quota. */
export function mayPut(request: TxnRequest, countsNested: boolean): boolean {
  if (!countsNested) return [...request.success, ...request.failure].some((op) => op.request?.kind === "requestPut");
  return writesIn({ kind: "txn", request }).some(({ kind }) => kind === "put");
}

/** Whether both branches have only ranges, so that the transaction needs no log entry. */
export function isReadOnly({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(({ request }) => request?.kind === "requestRange");
}

/** Whether a read-only transaction may be stale: all its ranges are serializable, or it has none. */
export function isSerializable({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ request }) => request?.kind === "requestRange" && request.value.serializable,
  );
}

function doesHold(keyspace: Keyspace, revision: number, compare: Compare): boolean {
  return isTrueOf(compare, keyspace.within(intervalOf(compare.key, compare.rangeEnd), revision));
}

/**
 * Whether a comparison holds.
 * @param found the existing keys in its range.
 */
export function isTrueOf(compare: Compare, found: readonly KeyValue[]): boolean {
  if (found.length > 0) return found.every((kv) => isInRelation(compare, kv));
  // A missing key compares as all zeros, except that a comparison of its value always fails.
  return compare.target !== CompareTarget.VALUE && isInRelation(compare, newKeyValue());
}

const RELATIONS: Readonly<Record<CompareResult, (order: number) => boolean>> = {
  [CompareResult.EQUAL]: (order) => order === 0,
  [CompareResult.GREATER]: (order) => order > 0,
  [CompareResult.LESS]: (order) => order < 0,
  [CompareResult.NOT_EQUAL]: (order) => order !== 0,
};

function isInRelation(compare: Compare, kv: KeyValue): boolean {
  return RELATIONS[compare.result](orderOf(compare, kv));
}

/** The field that each CompareTarget compares. */
export const TARGET_FIELDS = ["version", "createRevision", "modRevision", "value", "lease"] as const;

/**
 * Compares the key's field with the operand; negative means less. An operand of the wrong kind counts as 0 or empty.
 */
function orderOf({ target, targetUnion: named }: Compare, kv: KeyValue): number {
  const field = TARGET_FIELDS[target];
  if (field === "value") return compareBytes(kv.value, named?.kind === "value" ? named.value : EMPTY_BYTES);
  const isNamed = named !== undefined && named.kind !== "value" && named.kind === field;
  return Number(BigInt(kv[field]) - BigInt(isNamed ? named.value : 0));
}
