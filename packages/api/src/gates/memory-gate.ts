/**
 * Decides which transactions are refused while memory is low. A transaction is refused if it may put a key. The key
 * that Kubernetes writes before each compaction is exempt, because compaction frees memory.
 */
import { bytesFromLatin1, compareBytes } from "@quorate/base";
import type { RequestOp, TxnRequest } from "@quorate/proto";
import { COMPACT_REV_KEY } from "../call-record/action.ts";

const COMPACT_REV_BYTES = bytesFromLatin1(COMPACT_REV_KEY);

export function txnNeedsMemory({ success, failure }: TxnRequest): boolean {
  return success.some(opNeedsMemory) || failure.some(opNeedsMemory);
}

function opNeedsMemory({ request }: RequestOp): boolean {
  if (request?.kind === "requestTxn") return txnNeedsMemory(request.value);
  return request?.kind === "requestPut" && compareBytes(request.value.key, COMPACT_REV_BYTES) !== 0;
}
