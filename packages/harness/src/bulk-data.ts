/** Writes and removes many keys, for tests of disk space and memory. */

import { KVService, newCompactionRequest, newDeleteRangeRequest, newTxnRequest, type TxnRequest } from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";
import { get, putOp } from "./requests.ts";

export const KEYS_PER_BATCH = 100;

/**
 * Puts the keys of one batch. Each begins with a hash in 8 hexadecimal digits, so key order is unrelated to write
 * order.
 */
export function scatteredPuts(batch: number, keyBytes: number, valueBytes: number): TxnRequest {
  const success = Array.from({ length: KEYS_PER_BATCH }, (_, i) => {
    const hash = Math.imul(batch * KEYS_PER_BATCH + i, 0x9e3779b1) >>> 0;
    return putOp(hash.toString(16).padStart(8, "0").padEnd(keyBytes, "k"), "v".repeat(valueBytes));
  });
  return newTxnRequest({ success });
}

export async function deleteAll(client: LabClient): Promise<void> {
  await client.ok(KVService.deleteRange, newDeleteRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }));
}

/** Compacts physically at the current revision. */
export async function compactAll(client: LabClient): Promise<void> {
  const { header } = await client.ok(KVService.range, get("any"));
  await client.ok(KVService.compact, newCompactionRequest({ revision: header?.revision ?? 0, physical: true }));
}
