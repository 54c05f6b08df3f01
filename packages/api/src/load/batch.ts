/** Recognises a transaction with many small operations on single keys, such as those of an import or of a queue. */
import type { RequestOp, TxnRequest } from "@quorate/proto";
import { PlainTxn } from "../kv/plain-txn.ts";

const MIN_OPERATIONS = 16;
const MAX_BYTES = 64 * 1024;

export function isBatch(txn: PlainTxn | TxnRequest): boolean {
  if (txn instanceof PlainTxn) return txn.width >= MIN_OPERATIONS && txn.bytes.length <= MAX_BYTES;
  return txn.success.length >= MIN_OPERATIONS && putBytes(txn) <= MAX_BYTES;
}

/** Returns the bytes that a transaction puts, or Infinity if it has a key range, whose cost is unknown. */
function putBytes({ compare, success, failure }: TxnRequest): number {
  let bytes = compare.some(({ rangeEnd }) => rangeEnd !== undefined) ? Number.POSITIVE_INFINITY : 0;
  for (const op of success) bytes += putBytesOf(op);
  for (const op of failure) bytes += putBytesOf(op);
  return bytes;
}

function putBytesOf({ request }: RequestOp): number {
  if (request?.kind === "requestTxn") return putBytes(request.value);
  if (request?.kind === "requestPut") return request.value.key.length + request.value.value.length;
  return request?.value.rangeEnd === undefined ? 0 : Number.POSITIVE_INFINITY;
}
