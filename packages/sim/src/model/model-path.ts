/**
 * Which way a transaction goes, and what would refuse it: both over the state before it, for nested transactions too. Nothing here
 * changes anything.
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

/** A transaction with its branch taken. */
export type Branch = { readonly succeeded: boolean; readonly steps: readonly Step[] };
export type Step =
  | Exclude<InnerCall, { readonly kind: "txn" }>
  | { readonly kind: "txn"; readonly branch: Branch }
  /** An operation with nothing in it. */
  | { readonly kind: "empty" };

/** The state that a transaction begins with. */
export type Ground = {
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

/** All steps in the order in which they are done, those of nested transactions in their place. */
export function flatten({ steps }: Branch): Step[] {
  return steps.flatMap((step) => (step.kind === "txn" ? flatten(step.branch) : [step]));
}

/** Why the branch must be refused: first what is wrong with puts, then with ranges. */
export function refusalOf(ground: Ground, branch: Branch): Refusal | undefined {
  const steps = flatten(branch);
  if (steps.some(({ kind }) => kind === "empty")) return REFUSALS.keyNotFound;
  return putRefusal(ground, steps) ?? rangeRefusal(ground, steps);
}

/**
 * A put may keep the value of a key that a step before it deletes: the API lets it through where the delete has no end. etcd dies of it,
 * so that which refusal comes first is Quorate's choice.
 */
function putRefusal({ keyspace, revision, leases }: Ground, steps: readonly Step[]): Refusal | undefined {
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

/** Inside a transaction any revision but 0 is taken at its word. */
function rangeRefusal({ revision: current, compactRevision }: Ground, steps: readonly Step[]): Refusal | undefined {
  for (const step of steps) {
    if (step.kind !== "range" || step.request.revision === 0) continue;
    if (step.request.revision > current) return REFUSALS.futureRevision;
    if (step.request.revision < compactRevision) return REFUSALS.compacted;
  }
  return undefined;
}

/** Whether a transaction could put something, whichever way it goes: the quota asks. */
export function mayPut(request: TxnRequest, countsNested: boolean): boolean {
  if (!countsNested) return [...request.success, ...request.failure].some((op) => op.request?.kind === "requestPut");
  return writesIn({ kind: "txn", request }).some(({ kind }) => kind === "put");
}

/** Whether a transaction is answered without an entry in the log: nothing but ranges, whichever way it goes. */
export function isReadOnly({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(({ request }) => request?.kind === "requestRange");
}

/** Whether a read-only transaction may be stale: every range in it says that it may; so does none. */
export function isSerializable({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ request }) => request?.kind === "requestRange" && request.value.serializable,
  );
}

function doesHold(keyspace: Keyspace, revision: number, compare: Compare): boolean {
  return isTrueOf(compare, keyspace.within(intervalOf(compare.key, compare.rangeEnd), revision));
}

/** Whether a condition holds. @param found the keys that it names, as far as they are there. */
export function isTrueOf(compare: Compare, found: readonly KeyValue[]): boolean {
  if (found.length > 0) return found.every((kv) => isInRelation(compare, kv));
  // A key that is not there counts as all zeros; but it has no value, so nothing can be said of that.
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

/** By CompareTarget: the field of a key that a condition looks at. */
export const TARGET_FIELDS = ["version", "createRevision", "modRevision", "value", "lease"] as const;

/** How the key stands to what is named: below 0 for less. What is named of another kind than the target counts as 0 or empty. */
function orderOf({ target, targetUnion: named }: Compare, kv: KeyValue): number {
  const field = TARGET_FIELDS[target];
  if (field === "value") return compareBytes(kv.value, named?.kind === "value" ? named.value : EMPTY_BYTES);
  const isNamed = named !== undefined && named.kind !== "value" && named.kind === field;
  return Number(BigInt(kv[field]) - BigInt(isNamed ? named.value : 0));
}
