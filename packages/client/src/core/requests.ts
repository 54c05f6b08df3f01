/** Helpers that build the operations and comparisons of transactions, and that pick results out of the responses. */
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  newCompare,
  newPutRequest,
  newRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";

/** A range of keys, or a single key if `rangeEnd` is undefined. */
export type Interval = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined };

export function rangeOp(request: Partial<RangeRequest>): RequestOp {
  return { request: { kind: "requestRange", value: newRangeRequest(request) } };
}

export function putOp(request: Partial<PutRequest>): RequestOp {
  return { request: { kind: "requestPut", value: newPutRequest(request) } };
}

export function deleteOp(key: Uint8Array): RequestOp {
  return { request: { kind: "requestDeleteRange", value: { key, rangeEnd: undefined, prevKv: false } } };
}

export function txnOp(value: TxnRequest): RequestOp {
  return { request: { kind: "requestTxn", value } };
}

/** A transaction without a condition. */
export function together(success: RequestOp[]): TxnRequest {
  return { compare: [], success, failure: [] };
}

/** Builds the comparison that `key` has the create revision `token`. With 0, it checks that the key does not exist. */
export function createdAt(key: Uint8Array, token: number): Compare {
  const targetUnion = { kind: "createRevision", value: token } as const;
  return newCompare({ key, target: CompareTarget.CREATE, result: CompareResult.EQUAL, targetUnion });
}

/** Builds the comparison that `key` was last modified at `revision`. */
export function modifiedAt(key: Uint8Array, revision: number): Compare {
  const targetUnion = { kind: "modRevision", value: revision } as const;
  return newCompare({ key, target: CompareTarget.MOD, result: CompareResult.EQUAL, targetUnion });
}

/** Builds the comparison that `key` is attached to `lease`. A missing key counts as having the lease 0. */
export function leasedTo(key: Uint8Array, lease: bigint): Compare {
  const targetUnion = { kind: "lease", value: lease } as const;
  return newCompare({ key, target: CompareTarget.LEASE, result: CompareResult.EQUAL, targetUnion });
}

/** Builds the comparison that `key` exists and has this value. */
export function hasValue(key: Uint8Array, value: Uint8Array): Compare {
  const targetUnion = { kind: "value", value } as const;
  return newCompare({ key, target: CompareTarget.VALUE, result: CompareResult.EQUAL, targetUnion });
}

/** The response to the range at `index` of the branch that was applied. */
export function rangeAt({ responses }: TxnResponse, index: number): RangeResponse | undefined {
  const response = responses[index]?.response;
  return response?.kind === "responseRange" ? response.value : undefined;
}

/** The response to the nested transaction at `index` of the branch that was applied. */
export function txnAt({ responses }: TxnResponse, index: number): TxnResponse | undefined {
  const response = responses[index]?.response;
  return response?.kind === "responseTxn" ? response.value : undefined;
}

export function rowsAt(response: TxnResponse, index: number): readonly KeyValue[] {
  return rangeAt(response, index)?.kvs ?? [];
}

export function firstKey(response: TxnResponse, index: number): KeyValue | undefined {
  return rowsAt(response, index)[0];
}
