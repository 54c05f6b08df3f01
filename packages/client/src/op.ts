/** Operations and comparisons: the typed parts of a transaction. The client's single calls are built from them too. */
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type CompareTargetUnion,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  newRangeRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import {
  type Bytes,
  bytesOf,
  checkedInterval,
  checkId,
  checkOptions,
  checkWhole,
  intervalOf,
  type KeyRange,
  keyOf,
  RANGE_OPTIONS,
} from "./bytes.ts";
import { invalidArgument } from "./core/errors.ts";
import type { ExpiringPut } from "./core/expiring-puts.ts";
import { ignore } from "./core/task.ts";
import { Entry, entryOf } from "./entry.ts";
import {
  ackRequest,
  encodeJob,
  type JobOptions,
  type JobRef,
  type PushResult,
  pushRequest,
  pushResult,
  type QueueRef,
} from "./queue/job-op.ts";

export type ReadOptions = {
  /** Reads the state at this revision, which must not be compacted. */
  readonly revision?: number | undefined;
  /** Reads from one member's local state. That is faster and works without a quorum, but the result may be stale. */
  readonly serializable?: boolean | undefined;
};

export type RangeOptions = ReadOptions & {
  readonly limit?: number | undefined;
  /** Leaves the values out. */
  readonly keysOnly?: boolean | undefined;
  readonly sortBy?: keyof typeof SORT_TARGETS | undefined;
  readonly descending?: boolean | undefined;
  readonly minModRevision?: number | undefined;
  readonly maxModRevision?: number | undefined;
  readonly minCreateRevision?: number | undefined;
  readonly maxCreateRevision?: number | undefined;
};

/** A lease, session or lock, or the id of a lease. */
export type LeaseRef = bigint | { readonly lease: bigint };

export type TtlOption = {
  /** Attaches the key to a new lease, so that it is deleted after this many seconds. */
  readonly ttl?: number | undefined;
};

export type GuardOption = {
  /** One or more comparisons, such as `lock.guard`. Unless they all hold, the write rejects with `GuardFailed`. */
  readonly guard?: Comparison | readonly Comparison[] | undefined;
};

export type PutOptions = TtlOption & {
  /** The key is deleted when this lease ends. */
  readonly lease?: LeaseRef | undefined;
  /** Keeps the key attached to its current lease. By default a put detaches the key. */
  readonly keepLease?: boolean | undefined;
  /** Ignores the given value, and keeps the key's current value. */
  readonly keepValue?: boolean | undefined;
  /** Returns the entry that the put replaces. */
  readonly previous?: boolean | undefined;
};

export type DeleteOptions = {
  /** Returns the deleted entries. */
  readonly previous?: boolean | undefined;
};

export type RangeResult = {
  readonly entries: Entry[];
  /** The number of keys in the range, ignoring the limit and the revision filters. */
  readonly count: number;
  /** There are more keys than `limit`. */
  readonly more: boolean;
  /** The current revision of the store. */
  readonly revision: number;
};
export type PutResult = { readonly revision: number; readonly previous: Entry | undefined };
export type DeleteResult = { readonly revision: number; readonly deleted: number; readonly previous: Entry[] };

/** An operation within a transaction. `T` is the type of the operation's result. */
export type Op<T = unknown> = { readonly request: RequestOp; readonly decode: (response: ResponseOp) => T };
export type Comparison = { readonly compare: Compare };
export type Operator = keyof typeof OPERATORS;

export type Txn<Success extends readonly Op[], Failure extends readonly Op[]> = {
  /** If all of these hold, `success` is applied, and otherwise `failure`. */
  readonly compare?: readonly Comparison[] | undefined;
  readonly success?: Success | undefined;
  readonly failure?: Failure | undefined;
};

type Results<Ops extends readonly Op[]> = { -readonly [I in keyof Ops]: Ops[I] extends Op<infer T> ? T : never };

export type TxnResult<Success extends readonly Op[], Failure extends readonly Op[]> =
  | { readonly succeeded: true; readonly revision: number; readonly results: Results<Success> }
  | { readonly succeeded: false; readonly revision: number; readonly results: Results<Failure> };

export const READ_OPTIONS = ["revision", "serializable"] as const;
const FILTERS = ["minModRevision", "maxModRevision", "minCreateRevision", "maxCreateRevision"] as const;
export const LIST_OPTIONS: readonly [
  ...typeof READ_OPTIONS,
  "limit",
  "keysOnly",
  "sortBy",
  "descending",
  ...typeof FILTERS,
] = [...READ_OPTIONS, "limit", "keysOnly", "sortBy", "descending", ...FILTERS];
export const PUT_OPTIONS = ["ttl", "lease", "keepLease", "keepValue", "previous"] as const;
export const DELETE_OPTIONS = ["previous"] as const;

const SORT_TARGETS: { readonly [Name in "key" | "version" | "createRevision" | "modRevision" | "value"]: SortTarget } =
  {
    key: SortTarget.KEY,
    version: SortTarget.VERSION,
    createRevision: SortTarget.CREATE,
    modRevision: SortTarget.MOD,
    value: SortTarget.VALUE,
  };
const OPERATORS: { readonly [Name in "=" | "!=" | "<" | ">"]: CompareResult } = {
  "=": CompareResult.EQUAL,
  "!=": CompareResult.NOT_EQUAL,
  "<": CompareResult.LESS,
  ">": CompareResult.GREATER,
};
const NO_VALUE = new Uint8Array(0);

export type OpBuilders = {
  get(key: Bytes, options?: ReadOptions): Op<Entry | undefined>;
  range(options: KeyRange & RangeOptions): Op<RangeResult>;
  count(options: KeyRange & ReadOptions): Op<number>;
  put(key: Bytes, value: Bytes, options?: PutOptions): Op<PutResult>;
  delete(keys: Bytes | KeyRange, options?: DeleteOptions): Op<DeleteResult>;
  txn<const S extends readonly Op[] = [], const F extends readonly Op[] = []>(txn: Txn<S, F>): Op<TxnResult<S, F>>;
  /** Pushes a job. The queue must belong to the same client as the transaction, but may be in another namespace. */
  push<Value = Bytes>(queue: QueueRef<Value>, value: NoInfer<Value>, options?: JobOptions): Op<PushResult>;
  /** Finishes a job. If the job was lost, neither branch is applied and the transaction rejects with `LockLost`. */
  ack(job: JobRef): Op<undefined>;
};

export const op: OpBuilders = {
  get(key, options = {}) {
    checkOptions(options, READ_OPTIONS);
    const value = getRequest(key, options);
    return opOf({ kind: "requestRange", value }, ({ kvs }: RangeResponse) => entryOf(kvs[0]));
  },
  range(options) {
    checkOptions(options, RANGE_OPTIONS, LIST_OPTIONS);
    return opOf({ kind: "requestRange", value: rangeRequest(options) }, rangeResult);
  },
  count(options) {
    checkOptions(options, RANGE_OPTIONS, READ_OPTIONS);
    const value = { ...rangeRequest(options), countOnly: true };
    return opOf({ kind: "requestRange", value }, ({ count }: RangeResponse) => count);
  },
  put(key, value, options = {}) {
    checkOptions(options, PUT_OPTIONS);
    return opOf({ kind: "requestPut", value: putRequest(key, value, options) }, putResult);
  },
  delete(keys, options = {}) {
    checkOptions(options, DELETE_OPTIONS);
    return opOf({ kind: "requestDeleteRange", value: deleteRequest(keys, options) }, deleteResult);
  },
  txn: (txn) => opOf({ kind: "requestTxn", value: txnRequest(txn) }, txnDecoder(txn)),
  push(queue, value, options = {}) {
    const { text, checked } = encodeJob(queue, value);
    if (checked === undefined) return { request: pushRequest(queue, text, options), decode: pushResult };
    checked.catch(ignore);
    throw invalidArgument("this queue's schema is asynchronous: use tx.push in db.transact");
  },
  ack: (job) => ({ request: ackRequest(job), decode: () => undefined }),
};

/**
 * Builds the comparisons of a transaction. A comparison of a range must hold for every key in the range. The version
 * and the revisions of a missing key are 0.
 */
export type ComparisonBuilders = {
  exists(key: Bytes): Comparison;
  missing(keys: Bytes | KeyRange): Comparison;
  /** Never holds for a missing key. */
  value(keys: Bytes | KeyRange, operator: Operator, value: Bytes): Comparison;
  version(keys: Bytes | KeyRange, operator: Operator, version: number): Comparison;
  createRevision(keys: Bytes | KeyRange, operator: Operator, revision: number): Comparison;
  modRevision(keys: Bytes | KeyRange, operator: Operator, revision: number): Comparison;
  lease(keys: Bytes | KeyRange, operator: Operator, lease: LeaseRef): Comparison;
};

export const compare: ComparisonBuilders = {
  exists: (key) => compare.createRevision(key, ">", 0),
  missing: (keys) => compare.createRevision(keys, "=", 0),
  value: (keys, operator, value) =>
    comparison(keys, operator, CompareTarget.VALUE, { kind: "value", value: bytesOf(value, "value") }),
  version: (keys, operator, value) => comparison(keys, operator, CompareTarget.VERSION, counter("version", value)),
  createRevision: (keys, operator, value) =>
    comparison(keys, operator, CompareTarget.CREATE, counter("createRevision", value)),
  modRevision: (keys, operator, value) => comparison(keys, operator, CompareTarget.MOD, counter("modRevision", value)),
  lease: (keys, operator, lease) =>
    comparison(keys, operator, CompareTarget.LEASE, { kind: "lease", value: leaseIdOf(lease) }),
};

function comparison(
  keys: Bytes | KeyRange,
  operator: Operator,
  target: CompareTarget,
  targetUnion: CompareTargetUnion,
): Comparison {
  return {
    compare: { ...checkedInterval(keys), result: choose(OPERATORS, operator, "operator"), target, targetUnion },
  };
}

function counter(kind: "version" | "createRevision" | "modRevision", value: number): CompareTargetUnion {
  return { kind, value: checkWhole(value ?? Number.NaN, kind, 0) };
}

function opOf<Res, T>(request: RequestOp["request"], decode: (response: Res) => T): Op<T> {
  return { request: { request }, decode: ({ response }) => decode(response?.value as Res) };
}

export function choose<Name extends string, T>(table: Readonly<Record<Name, T>>, name: Name, what: string): T {
  if (Object.hasOwn(table, name)) return table[name];
  throw invalidArgument(`the ${what} must be one of ${Object.keys(table).join(", ")}, not ${String(name)}`);
}

export function leaseIdOf(lease: LeaseRef): bigint {
  return checkId(typeof lease === "object" && lease !== null ? lease.lease : lease, "lease");
}

export function getRequest(key: Bytes, { revision, serializable }: ReadOptions): RangeRequest {
  return newRangeRequest({
    key: keyOf(key),
    revision: checkWhole(revision, "revision", 0) ?? 0,
    serializable: serializable === true,
  });
}

export function rangeRequest(options: KeyRange & RangeOptions): RangeRequest {
  const { sortBy = "key", descending } = options;
  const ascending = sortBy === "key" ? SortOrder.NONE : SortOrder.ASCEND;
  const request = newRangeRequest({
    ...intervalOf(options),
    revision: checkWhole(options.revision, "revision", 0) ?? 0,
    limit: checkWhole(options.limit, "limit", 1) ?? 0,
    serializable: options.serializable === true,
    keysOnly: options.keysOnly === true,
    sortTarget: choose(SORT_TARGETS, sortBy, "sortBy"),
    sortOrder: descending === true ? SortOrder.DESCEND : ascending,
  });
  for (const name of FILTERS) request[name] = checkWhole(options[name], name, 0) ?? 0;
  return request;
}

export function putRequest(key: Bytes, value: Bytes, options: PutOptions): ExpiringPut {
  const { ttl, lease, keepValue } = options;
  const request = {
    key: keyOf(key),
    value: keepValue === true ? NO_VALUE : bytesOf(value, "value"),
    lease: lease === undefined ? 0n : leaseIdOf(lease),
    prevKv: options.previous === true,
    ignoreValue: keepValue === true,
    ignoreLease: options.keepLease === true,
  };
  if (ttl === undefined) return request;
  if (lease !== undefined || request.ignoreLease)
    throw invalidArgument('"ttl" makes a new lease, so it does not go with "lease" or "keepLease"');
  return { ...request, ttl: checkWhole(ttl, "ttl", 1) };
}

export function deleteRequest(keys: Bytes | KeyRange, { previous }: DeleteOptions): DeleteRangeRequest {
  return { ...checkedInterval(keys), prevKv: previous === true };
}

export function txnRequest(txn: Txn<readonly Op[], readonly Op[]>): TxnRequest {
  checkOptions(txn, ["compare", "success", "failure"]);
  const { compare = [], success = [], failure = [] } = txn;
  return { compare: comparesOf(compare), success: requestsOf(success), failure: requestsOf(failure) };
}

export function comparesOf(comparisons: readonly Comparison[]): Compare[] {
  if (Array.isArray(comparisons) && comparisons.every((one) => one?.compare !== undefined))
    return comparisons.map((one: Comparison) => one.compare);
  throw invalidArgument('expected an array of comparisons, such as [compare.exists("key")]');
}

function requestsOf(ops: readonly Op[]): RequestOp[] {
  if (Array.isArray(ops) && ops.every((one) => one?.request !== undefined)) return ops.map((one: Op) => one.request);
  throw invalidArgument('expected an array of operations, such as [op.put("key", "value")]');
}

export function rangeResult({ kvs, count, more, header }: RangeResponse): RangeResult {
  return { entries: kvs.map((row) => new Entry(row)), count, more, revision: header?.revision ?? 0 };
}

export function putResult({ header, prevKv }: PutResponse): PutResult {
  return { revision: header?.revision ?? 0, previous: entryOf(prevKv) };
}

export function deleteResult({ header, deleted, prevKvs }: DeleteRangeResponse): DeleteResult {
  return { revision: header?.revision ?? 0, deleted, previous: prevKvs.map((row) => new Entry(row)) };
}

/** Returns the decoder for a response. It copies the operations, because the caller may reuse its arrays meanwhile. */
export function txnDecoder<S extends readonly Op[], F extends readonly Op[]>(
  txn: Txn<S, F>,
): (response: TxnResponse) => TxnResult<S, F> {
  const [success, failure] = [txn.success?.slice() ?? [], txn.failure?.slice() ?? []];
  return ({ succeeded, header, responses }) => {
    const results = (succeeded ? success : failure).map(({ decode }, i) => decode(responses[i]!));
    return { succeeded, revision: header?.revision ?? 0, results } as TxnResult<S, F>;
  };
}
