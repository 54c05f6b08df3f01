/** Which transactions are refused while memory is low: those that may put a key, except Kubernetes' compaction. */
import { bytesFromLatin1, compareBytes } from "@quorate/base";
import type { RequestOp, TxnRequest } from "@quorate/proto";

/** The API server writes the revision to this key before each compaction, and does not compact if that fails. */
const COMPACT_REV_KEY = bytesFromLatin1("compact_rev_key");

export function txnNeedsMemory({ success, failure }: TxnRequest): boolean {
  return success.some(opNeedsMemory) || failure.some(opNeedsMemory);
}

function opNeedsMemory({ request }: RequestOp): boolean {
  if (request?.kind === "requestTxn") return txnNeedsMemory(request.value);
  return request?.kind === "requestPut" && compareBytes(request.value.key, COMPACT_REV_KEY) !== 0;
}
