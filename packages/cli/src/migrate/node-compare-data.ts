/** Compares members' data by hashes at one revision. A member reads all that it has for one, so they are asked one after the other. */
import {
  type HashKVResponse,
  KVService,
  MaintenanceService,
  newHashKVRequest,
  newRangeRequest,
  newStatusRequest,
} from "@quorate/proto";
import type { MemberCalls } from "./node-member-calls.ts";
import type { Comparison } from "./observations.ts";

/** While it reads more, a member of etcd may take no writes for seconds. */
const MAX_BYTES = 1024 * 1024 * 1024;
const TIMEOUT_MS = 60_000;
/** A compaction may come between two answers. */
const TRIES = 3;
/** From the first key to the end. */
const ALL_KEYS = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };

export async function compareData(members: readonly MemberCalls[]): Promise<Comparison> {
  for (let tries = 1; ; tries++) {
    const data = await compareOnce(members);
    if (data.kind !== "failed" || tries === TRIES) return data;
  }
}

async function compareOnce(members: readonly MemberCalls[]): Promise<Comparison> {
  const answers = await Promise.all(members.map((calls) => calls.ask(MaintenanceService.status, newStatusRequest())));
  const statuses = answers.flatMap((answer) => ("value" in answer ? [answer.value] : []));
  if (statuses.length < members.length) return { kind: "failed", fault: "a member stopped answering" };
  const revision = Math.min(...statuses.map(({ header }) => header?.revision ?? 0));
  if (statuses.some(({ dbSizeInUse, dbSize }) => (dbSizeInUse || dbSize) > MAX_BYTES))
    return { kind: "large", revision };
  const hashes = new Map<bigint, HashKVResponse>();
  for (const calls of members) {
    const answer = await calls.ask(MaintenanceService.hashKV, newHashKVRequest({ revision }), TIMEOUT_MS);
    if ("fault" in answer) return { kind: "failed", fault: answer.fault };
    hashes.set(answer.value.header?.memberId ?? 0n, answer.value);
  }
  const distinct = (values: readonly number[]): number => new Set(values).size;
  const all = [...hashes.values()];
  if (distinct(all.map((one) => one.compactRevision)) > 1) {
    return { kind: "failed", fault: "the history is being compacted" };
  }
  const isEqual = distinct(all.map(({ hash }) => hash)) <= 1;
  if (!isEqual && (await isEmpty(members, revision))) return { kind: "empty" };
  return { kind: "compared", revision, hashes };
}

/** The hash of a store without keys depends on how far each member has compacted. */
async function isEmpty([first]: readonly MemberCalls[], revision: number): Promise<boolean> {
  const request = newRangeRequest({ ...ALL_KEYS, revision, limit: 1, keysOnly: true });
  const answer = await first?.ask(KVService.range, request);
  return answer !== undefined && "value" in answer && answer.value.kvs.length === 0;
}
