/** The loads that time one kind of call each. They run in their own process (loader-main.ts). */
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { bytesFromLatin1, prefixEnd, StatusCode } from "@quorate/base";
import { LabClient } from "@quorate/harness";
import {
  CompareResult,
  encodeRangeRequest,
  KVService,
  LeaseService,
  MaintenanceService,
  newCompare,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  type RequestOp,
  SortOrder,
} from "@quorate/proto";
import { percentile } from "../../measure.ts";
import { singlePut } from "../messages.ts";
import type { TimedCall } from "../rows.ts";
import { compactAll, compactBesideWrites } from "./compaction-loads.ts";
import { millisecondsOf, PUT, RANGE, runEach, runWorkers } from "./connections.ts";
import type { KeyRange } from "./keys.ts";
import { BRIEF } from "./queries.ts";

type KeySet = { readonly prefix: string; readonly keys: number; readonly valueBytes: number; readonly lease?: bigint };

const LEASE = { ID: 1n, TTL: 86_400 };
const SMALL: KeySet = { prefix: "/small/", keys: 1_000, valueBytes: 256, lease: LEASE.ID };
const SORTED: KeySet = { prefix: "/sorted/", keys: 20_000, valueBytes: 256 };
const PODS: KeySet = { prefix: "/pods/", keys: 15_000, valueBytes: 3_500 };
const EVENTS: KeySet = { prefix: "/events/", keys: 100_000, valueBytes: 400 };
/** The keys of a set are written to this many folders in turn, so their order differs from that of their revisions. */
const FOLDERS = 50;
const TXN_PUTS = 100;
const OBSOLETE_ROWS = 20_000;
const STALL_COMPACTIONS = 20;

type Port = { readonly port: number };
/** These loads retry nothing, so a refused call fails them. */
type Unrefused = { readonly refused: 0 };
type Act = (client: LabClient, job: Port & { readonly n: number }) => Promise<unknown>;

/** How often each call is made in a round, and the call. */
const CALLS: Readonly<Record<TimedCall, readonly [calls: number, act: Act]>> = {
  "compact-small": [10, afterPut(compactAll)],
  "defrag-small": [5, afterPut(defragment)],
  "defrag-twice": [3, (client) => runWorkers(2, () => defragment(client))],
  "snapshot-small": [5, afterPut(snapshot)],
  "hashkv-small": [100, hashKv],
  "lease-ttl": [200, leasedKeys],
  "range-sorted": [3, (client) => list(client, SORTED, SortOrder.DESCEND)],
  "txn-compare": [100, (client, { n }) => putIfAllExist(client, `${SORTED.prefix}${n % FOLDERS}/`)],
  "list-events": [1, (client) => list(client, EVENTS)],
  "list-several": [1, (_, { port }) => runWorkers(4, () => LabClient.with(port, (client) => list(client, PODS)))],
  "hashkv-large": [1, hashKv],
};

export function fillForCalls({ port, size }: Port & { readonly size: "small" | "large" }): Promise<Unrefused> {
  return LabClient.with(port, async (client) => {
    await client.ok(LeaseService.leaseGrant, LEASE, BRIEF);
    for (const set of size === "small" ? [SMALL] : [SORTED, PODS, EVENTS]) await write(client, set);
    return { refused: 0 };
  });
}

/** Returns the mean time of one call, after as many unmeasured calls. */
export function timeCall({ port, row }: Port & { readonly row: TimedCall }): Promise<Unrefused & { meanMs: number }> {
  const [calls, act] = CALLS[row];
  return LabClient.with(port, async (client) => {
    const round = (): Promise<void> => runEach(calls, 1, (n) => act(client, { port, n }));
    // HashKV would return a stored hash if the last compaction was at the current revision.
    await put(client);
    await round();
    return { meanMs: (await millisecondsOf(round)) / calls, refused: 0 };
  });
}

export async function saveSnapshot({ port, file }: Port & { readonly file: string }): Promise<Unrefused> {
  writeFileSync(file, Buffer.concat(await LabClient.with(port, snapshot)));
  return { refused: 0 };
}

/** Overwrites many keys, and times the compaction of their old rows and the writes beside it. */
export function compactBusy({ port }: Port): Promise<Unrefused & { elapsedMs: number; p99Ms: number }> {
  return LabClient.with(port, async (client) => {
    await write(client, { ...EVENTS, keys: OBSOLETE_ROWS });
    return { ...(await compactBesideWrites(port, () => put(client))), refused: 0 };
  });
}

/** Returns the longest of many compactions, each of which meets a put at a different moment. */
export function compactOften({ port }: Port): Promise<Unrefused & { longestMs: number }> {
  return LabClient.with(port, async (client) => {
    const times: number[] = [];
    for (let n = 0; n < STALL_COMPACTIONS; n++) {
      await put(client);
      const [elapsedMs] = await Promise.all([compactAll(client), delay(n).then(() => put(client))]);
      times.push(elapsedMs);
    }
    return { longestMs: percentile(times, 1), refused: 0 };
  });
}

function write(client: LabClient, { prefix, keys, valueBytes, lease = 0n }: KeySet): Promise<void> {
  const value = new Uint8Array(valueBytes).fill(1);
  return runEach(keys / TXN_PUTS, 4, (txn) => {
    const numbers = Array.from({ length: TXN_PUTS }, (_, i) => txn * TXN_PUTS + i);
    const success = numbers.map((n) => putOp(`${prefix}${n % FOLDERS}/${n}`, value, lease));
    return client.ok(KVService.txn, newTxnRequest({ success }), BRIEF);
  });
}

function putOp(key: string, value: Uint8Array, lease: bigint): RequestOp {
  return { request: { kind: "requestPut", value: newPutRequest({ key: bytesFromLatin1(key), value, lease }) } };
}

function under(prefix: string): KeyRange {
  const key = bytesFromLatin1(prefix);
  return { key, rangeEnd: prefixEnd(key) };
}

function put(client: LabClient): Promise<unknown> {
  return client.ok(PUT, singlePut(), BRIEF);
}

function afterPut(call: (client: LabClient) => Promise<unknown>): Act {
  return (client) => put(client).then(() => call(client));
}

function defragment(client: LabClient): Promise<unknown> {
  return client.ok(MaintenanceService.defragment, {}, BRIEF);
}

function hashKv(client: LabClient): Promise<unknown> {
  return client.ok(MaintenanceService.hashKV, { revision: 0 }, BRIEF);
}

async function snapshot(client: LabClient): Promise<Uint8Array[]> {
  const blobs: Uint8Array[] = [];
  await new Promise<void>((resolve, reject) => {
    const call = client.listen(MaintenanceService.snapshot, {
      onMessage: ({ blob }) => void blobs.push(blob.slice()),
      onStatus: ({ code, message }) => (code === StatusCode.OK ? resolve() : reject(new Error(message))),
    });
    call.write({});
    call.end();
  });
  const hash = blobs.slice(0, -1).reduce((sum, blob) => sum.update(blob), createHash("sha256"));
  if (!hash.digest().equals(blobs.at(-1)!)) throw new Error("a snapshot has a wrong checksum");
  return blobs;
}

async function leasedKeys(client: LabClient): Promise<void> {
  const { keys } = await client.ok(LeaseService.leaseTimeToLive, { ID: LEASE.ID, keys: true }, BRIEF);
  if (keys.length !== SMALL.keys) throw new Error(`the lease has ${keys.length} keys`);
}

async function list(client: LabClient, set: KeySet, sortOrder: SortOrder = SortOrder.NONE): Promise<void> {
  const request = encodeRangeRequest(newRangeRequest({ ...under(set.prefix), sortOrder }));
  const { length } = await client.ok(RANGE, request, BRIEF);
  if (length < set.keys * set.valueBytes) throw new Error(`a list of ${set.prefix} has only ${length} bytes`);
}

async function putIfAllExist(client: LabClient, prefix: string): Promise<void> {
  const exists = { result: CompareResult.GREATER, targetUnion: { kind: "version", value: 0 } } as const;
  const compare = [newCompare({ ...under(prefix), ...exists })];
  const request = newTxnRequest({ compare, success: [putOp("/txn", Uint8Array.of(1), 0n)] });
  if (!(await client.ok(KVService.txn, request, BRIEF)).succeeded) throw new Error(`a compare of ${prefix} failed`);
}
