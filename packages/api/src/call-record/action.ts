/**
 * What a request does, in the terms that the audit log, the load counters and the limits share. The table of methods
 * describes every request as an action. An action never holds a value, a password or a token, and never refers to the
 * request's buffer.
 */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import { type KeyRange, keyRange, prefixEnd } from "@quorate/mvcc";
import type { RequestOp, TxnRequest } from "@quorate/proto";

/** `write` changes keys or leases. `admin` operates the cluster or its users, whether or not it changes them. */
export type ActionKind = "read" | "write" | "login" | "admin";

export type KeyOp =
  | { readonly op: "get" | "watch" | "delete"; readonly range: KeyRange }
  /**
   * For a lock, whose key is not known yet, `range` is the lock's prefix. `valueBytes` is undefined if the put keeps
   * the old value.
   */
  | { readonly op: "put"; readonly range: KeyRange; readonly valueBytes: number | undefined; readonly lease: bigint }
  | {
      readonly op: "txn";
      readonly compare: readonly KeyRange[];
      readonly success: readonly KeyOp[];
      readonly failure: readonly KeyOp[];
    };

/** Any operation but a transaction. */
export type LeafOp = Exclude<KeyOp, { readonly op: "txn" }>;

export type PutOp = Extract<KeyOp, { readonly op: "put" }>;

/** A request's other arguments, such as a role or a lease ID. Strings come from the client, and may be long. */
export type Details = Readonly<Record<string, string | number | boolean | readonly string[] | KeyRange>>;

export type Action = {
  readonly kind: ActionKind;
  /** Undefined if the request names no keys. */
  readonly op?: KeyOp | undefined;
  readonly details?: Details | undefined;
  /** The length of a login's name and password, which stay in memory while the login waits. */
  readonly heldBytes?: number | undefined;
  /** Whether the request is exempt from all limits, because it keeps leases alive, frees space, or checks health. */
  readonly isExempt?: boolean | undefined;
};

/** kube-apiserver writes the revision to this key before each compaction, and does not compact if that fails. */
export const COMPACT_REV_KEY = "compact_rev_key";
/** The keys that the health checks of etcdctl and of Kubernetes read. */
const HEALTH_KEYS: readonly string[] = ["health", "/registry/health"];
/** Stands for the ID of a lease that the server has yet to grant. */
const UNKNOWN_LEASE = "0".repeat(16);

type Keys = { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array | undefined };
type Put = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: bigint;
  readonly ignoreValue?: boolean;
};

export function rangeAction({ key, rangeEnd }: Keys): Action {
  const range = keyRange(key, rangeEnd);
  return { kind: "read", op: { op: "get", range }, isExempt: range.single && HEALTH_KEYS.includes(range.from) };
}

export function putAction(put: Put): Action {
  return { kind: "write", op: putOp(put), isExempt: false };
}

export function deleteAction({ key, rangeEnd }: Keys): Action {
  return { kind: "write", op: { op: "delete", range: keyRange(key, rangeEnd) }, isExempt: true };
}

export function txnAction(txn: TxnRequest): Action {
  return txnOpAction(txnOp(txn));
}

export function txnOpAction(op: KeyOp): Action {
  // Fast path: the first operation is enough to classify nearly every transaction that writes.
  const first = op.op === "txn" ? op.success[0] : undefined;
  if (first?.op === "put" && !freesSpace(first)) return { kind: "write", op, isExempt: false };
  const leaves = leavesOf(op);
  const gets = leaves.filter((leaf) => leaf.op === "get").length;
  const writes = leaves.length - gets;
  if (writes === 0) return { kind: "read", op, isExempt: false };
  return { kind: "write", op, isExempt: gets <= writes && leaves.every(freesSpace) };
}

/** Returns the range of all keys that begin with `prefix`, which is a latin1 string of bytes. */
export function prefixRange(prefix: string): KeyRange {
  const key = bytesFromLatin1(prefix);
  return keyRange(key, prefixEnd(key));
}

/** The keys of the lock or election with this name. */
export function queueRange(name: Uint8Array): KeyRange {
  return prefixRange(`${latin1FromBytes(name)}/`);
}

/** Returns the single key that a put writes. For a lock or campaign, the key is the name followed by the lease ID. */
export function rangeOfPut({ range, lease }: PutOp): KeyRange {
  if (range.single) return range;
  return keyRange(bytesFromLatin1(range.from + (lease === 0n ? UNKNOWN_LEASE : lease.toString(16))));
}

/** A lease ID as etcdctl prints it. */
export function leaseText(id: bigint): string {
  return id.toString(16).padStart(id < 0n ? 0 : 16, "0");
}

/** Returns the operations of all branches, including the branches that do not run. */
export function leavesOf(op: KeyOp | undefined): readonly LeafOp[] {
  if (op === undefined) return [];
  return op.op === "txn" ? [...op.success, ...op.failure].flatMap(leavesOf) : [op];
}

/**
 * Whether an operation may appear in a transaction that counts as only freeing space. A read of one key qualifies for
 * the sake of Kubernetes. Kubernetes deletes and compacts with transactions that read the key in their failure branch.
 */
function freesSpace({ op, range }: LeafOp): boolean {
  return op === "delete" || (range.single && (op === "get" || range.from === COMPACT_REV_KEY));
}

function putOp({ key, value, lease, ignoreValue }: Put): KeyOp {
  return { op: "put", range: keyRange(key), valueBytes: ignoreValue === true ? undefined : value.length, lease };
}

function txnOp({ compare, success, failure }: TxnRequest): KeyOp {
  return {
    op: "txn",
    compare: compare.map(({ key, rangeEnd }) => keyRange(key, rangeEnd)),
    success: success.flatMap(branchOp),
    failure: failure.flatMap(branchOp),
  };
}

/** An empty operation, which makes the transaction invalid, yields `[]` so that `flatMap` drops it. */
function branchOp({ request }: RequestOp): KeyOp | [] {
  switch (request?.kind) {
    case "requestRange":
      return { op: "get", range: keyRange(request.value.key, request.value.rangeEnd) };
    case "requestPut":
      return putOp(request.value);
    case "requestDeleteRange":
      return { op: "delete", range: keyRange(request.value.key, request.value.rangeEnd) };
    case "requestTxn":
      return txnOp(request.value);
    case undefined:
      return [];
  }
}
