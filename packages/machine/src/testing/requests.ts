/** Builds transaction operations and log entries for tests. */
import * as proto from "@quorate/proto";
import type { ApplyOptions } from "../applied.ts";

/** Every result is wanted, and there is no quota. */
export const OPTIONS: ApplyOptions = { isWanted: () => true, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };

export function encode(body: proto.InternalRaftRequestBody | undefined, id = 1n): Uint8Array {
  const header = proto.newRequestHeader({ ID: id });
  return proto.encodeInternalRaftRequest(proto.newInternalRaftRequest({ header, body }));
}

export function putOp(init: Partial<proto.PutRequest>): proto.RequestOp {
  return { request: { kind: "requestPut", value: proto.newPutRequest(init) } };
}

export function getOp(init: Partial<proto.RangeRequest>): proto.RequestOp {
  return { request: { kind: "requestRange", value: proto.newRangeRequest(init) } };
}

export function deleteOp(init: Partial<proto.DeleteRangeRequest>): proto.RequestOp {
  return { request: { kind: "requestDeleteRange", value: proto.newDeleteRangeRequest(init) } };
}

export function txnOp(init: Partial<proto.TxnRequest>): proto.RequestOp {
  return { request: { kind: "requestTxn", value: proto.newTxnRequest(init) } };
}
