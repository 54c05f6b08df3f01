/**
 * Defines the peer endpoint that renews leases in batches: its path, the maximum batch size, and the encoding of each
 * result.
 */
import type { LeaseResult } from "./keeper.ts";

export const LEASE_BATCH_PATH = "/quorate/leases";
/** A batch of this many renewals takes at most 11 KB, a sixth of what the peer port accepts. */
export const MAX_LEASE_BATCH = 1_000;

const NOT_FOUND = 0;
const SEND_AGAIN = -1;

export function batchTtlOf(result: LeaseResult<number>): number {
  if (result.kind === "ok") return result.value;
  return result.code === "LeaseNotFound" ? NOT_FOUND : SEND_AGAIN;
}

/** Returns undefined if the renewal must be sent again. */
export function resultOfBatchTtl(ttl: number): LeaseResult<number> | undefined {
  if (ttl === NOT_FOUND) return { kind: "failed", code: "LeaseNotFound" };
  return ttl > 0 ? { kind: "ok", value: ttl } : undefined;
}
