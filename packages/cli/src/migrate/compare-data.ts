/** Compares members' hashes at one revision. Hashing reads the whole database, so members are hashed one at a time. */
import {
  type HashKVResponse,
  KVService,
  MaintenanceService,
  newHashKVRequest,
  newRangeRequest,
  newStatusRequest,
} from "@quorate/proto";
import type { Comparison } from "./cluster-view.ts";
import type { MemberClient } from "./node-member-client.ts";

/** Hashing more than this can block writes on an etcd member for seconds. */
const MAX_BYTES = 1024 * 1024 * 1024;
const TIMEOUT_MS = 60_000;
/** The comparison is retried, because a compaction between two requests makes the hashes incomparable. */
const TRIES = 3;
/** The range that covers all keys. */
const ALL_KEYS = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };

export async function compareData(members: readonly MemberClient[]): Promise<Comparison> {
  for (let tries = 1; ; tries++) {
    const data = await compareOnce(members);
    if (data.kind !== "failed" || tries === TRIES) return data;
  }
}

async function compareOnce(members: readonly MemberClient[]): Promise<Comparison> {
  const results = await Promise.all(
    members.map((client) => client.call(MaintenanceService.status, newStatusRequest())),
  );
  const statuses = results.flatMap((result) => ("value" in result ? [result.value] : []));
  if (statuses.length < members.length) return { kind: "failed", error: "a member stopped responding" };
  const revision = Math.min(...statuses.map(({ header }) => header?.revision ?? 0));
  if (statuses.some(({ dbSizeInUse, dbSize }) => (dbSizeInUse || dbSize) > MAX_BYTES))
    return { kind: "large", revision };
  const hashes = new Map<bigint, HashKVResponse>();
  for (const client of members) {
    const result = await client.call(MaintenanceService.hashKV, newHashKVRequest({ revision }), TIMEOUT_MS);
    if ("error" in result) return { kind: "failed", error: result.error };
    hashes.set(result.value.header?.memberId ?? 0n, result.value);
  }
  const distinct = (values: readonly number[]): number => new Set(values).size;
  const all = [...hashes.values()];
  if (distinct(all.map((one) => one.compactRevision)) > 1) {
    return { kind: "failed", error: "old revisions are being compacted" };
  }
  const isEqual = distinct(all.map(({ hash }) => hash)) <= 1;
  if (!isEqual && (await isEmpty(members, revision))) return { kind: "empty" };
  return { kind: "compared", revision, hashes };
}

/** Whether the store has no keys. The hashes of empty stores may differ, depending on how far each has compacted. */
async function isEmpty([first]: readonly MemberClient[], revision: number): Promise<boolean> {
  const request = newRangeRequest({ ...ALL_KEYS, revision, limit: 1, keysOnly: true });
  const result = await first?.call(KVService.range, request);
  return result !== undefined && "value" in result && result.value.kvs.length === 0;
}
