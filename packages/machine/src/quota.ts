/**
 * Estimates how many bytes a request counts against the backend quota. As in etcd, only puts and lease grants count.
 */
import type { InternalRaftRequestBody, RequestOp, TxnRequest } from "@quorate/proto";

/** The estimated overhead of a put, in addition to the bytes of its key and value. */
const KEY_OVERHEAD = 256;
const LEASE_OVERHEAD = 64;

/** Returns the bytes that a request counts against the quota, or 0 if the quota does not apply to it. */
export function quotaCost(body: InternalRaftRequestBody): number {
  if (body.kind === "put") return putCost(body.value.key.length + body.value.value.length);
  if (body.kind === "txn") return txnCost(body.value);
  return body.kind === "leaseGrant" ? LEASE_OVERHEAD : 0;
}

/** Returns the quota cost of a put whose key and value together have `payloadBytes` bytes. */
export function putCost(payloadBytes: number): number {
  return KEY_OVERHEAD + payloadBytes;
}

/** Returns the quota cost of a transaction, which is the cost of its more expensive branch. */
export function txnCost({ success, failure }: TxnRequest): number {
  return Math.max(opsCost(success), opsCost(failure));
}

/** Returns true if neither branch has a put of its own, so that any puts are in nested transactions. */
export function putsOnlyNested({ success, failure }: TxnRequest): boolean {
  return ![...success, ...failure].some(({ request }) => request?.kind === "requestPut");
}

/** Returns true if a request of this cost fits within the quota. `quotaBytes` is Infinity if there is no quota. */
export function fitsQuota(sizeBytes: number, cost: number, quotaBytes: number): boolean {
  return cost === 0 || sizeBytes + cost < quotaBytes;
}

function opsCost(ops: readonly RequestOp[]): number {
  let cost = 0;
  for (const { request } of ops) {
    if (request?.kind === "requestPut") cost += putCost(request.value.key.length + request.value.value.length);
    else if (request?.kind === "requestTxn") cost += txnCost(request.value);
  }
  return cost;
}
