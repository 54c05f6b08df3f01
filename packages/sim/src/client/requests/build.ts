/** Shorthands for building requests. */
import {
  type Compare,
  CompareTarget,
  newCompare,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";
import type { Interval } from "./keys.ts";

export function putOp(key: Uint8Array, value: Uint8Array, rest: Partial<PutRequest> = {}): RequestOp {
  return { request: { kind: "requestPut", value: newPutRequest({ key, value, ...rest }) } };
}

export function rangeOp(interval: Partial<RangeRequest>): RequestOp {
  return { request: { kind: "requestRange", value: newRangeRequest(interval) } };
}

export function deleteOp(interval: Interval, prevKv = false): RequestOp {
  return { request: { kind: "requestDeleteRange", value: newDeleteRangeRequest({ ...interval, prevKv }) } };
}

/** Holds if the key has this mod revision. 0 means that it does not exist. */
export function ifModified(key: Uint8Array, revision: number): Compare {
  return newCompare({ key, target: CompareTarget.MOD, targetUnion: { kind: "modRevision", value: revision } });
}

/** Holds if the key has this create revision. 0 means that it does not exist. */
export function ifCreated(key: Uint8Array, revision: number): Compare {
  return newCompare({ key, target: CompareTarget.CREATE, targetUnion: { kind: "createRevision", value: revision } });
}

export function ifVersion(key: Uint8Array, version: number): Compare {
  return newCompare({ key, target: CompareTarget.VERSION, targetUnion: { kind: "version", value: version } });
}

export function ifValue(key: Uint8Array, value: Uint8Array): Compare {
  return newCompare({ key, target: CompareTarget.VALUE, targetUnion: { kind: "value", value } });
}

export function ifThenElse(compare: Compare[], success: RequestOp[], failure: RequestOp[]): TxnRequest {
  return newTxnRequest({ compare, success, failure });
}
