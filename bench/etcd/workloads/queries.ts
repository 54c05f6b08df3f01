/** Requests before and after loads. Each is one attempt: some are polled under a stopwatch, which backoff would skew. */
import type { LabClient } from "@quorate/harness";
import { KVService, MaintenanceService, newRangeRequest, newStatusRequest, type StatusResponse } from "@quorate/proto";
import { ALL_KEYS } from "./keys.ts";

export const BRIEF: { readonly timeoutMs: number } = { timeoutMs: 30_000 };
/** For calls that work through the whole store. */
export const LONG: { readonly timeoutMs: number } = { timeoutMs: 1_200_000 };

/** The store's revision, by a linearizable read. It counts every applied put, whatever a load generator believes. */
export async function revisionOf(client: LabClient): Promise<number> {
  return (await client.ok(KVService.range, newRangeRequest({ key: ALL_KEYS.key }), BRIEF)).header?.revision ?? 0;
}

export function statusOf(client: LabClient): Promise<StatusResponse> {
  return client.ok(MaintenanceService.status, newStatusRequest(), BRIEF);
}
