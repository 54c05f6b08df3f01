/** The reads with which a backup observes its cluster, and the checks that the cluster is still the same one. */
import { hasCode, idToHex } from "@quorate/base";
import type { CallOptions, Client } from "@quorate/client";
import type { ObservedCluster } from "@quorate/control";
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  newRangeRequest,
  type StatusResponse,
} from "@quorate/proto";
import { BackupError } from "../errors.ts";
import type { Mark } from "../folder/block.ts";
import { now } from "./now.ts";

/** `clusterId` is 0 if a proxy has left it out. `monotonicMs` is when it was sent. */
export type Probe = Mark & { readonly clusterId: bigint; readonly monotonicMs: number };

/** Only the header of the response matters. */
const ANY_KEY = Uint8Array.of(0);

/** This lets a watch's whole window pass at 10 kB/s. */
const PATIENT_MS = 120_000;

/**
 * On a thin link a response waits behind the data of the watch. So a read that times out is repeated with more time,
 * unless the members have stopped responding.
 */
export async function patiently<T>(
  client: Client,
  signal: AbortSignal | undefined,
  read: (options: CallOptions) => Promise<T>,
): Promise<T> {
  try {
    return await read({ signal });
  } catch (error) {
    if (!hasCode(error, "Timeout") || client.endpoints.every(({ state }) => state !== "ready")) throw error;
    return read({ signal, timeoutMs: PATIENT_MS });
  }
}

export async function probe(client: Client, signal: AbortSignal): Promise<Probe> {
  const { wallMs: sentMs, monotonicMs } = now();
  const request = newRangeRequest({ key: ANY_KEY, countOnly: true });
  const { header } = await patiently(client, signal, (options) => client.call(KVService.range, request, options));
  const times = { sentMs, monotonicMs, receivedMs: now().wallMs };
  return { revision: header?.revision ?? 0, clusterId: header?.clusterId ?? 0n, ...times };
}

/** Whether the cluster has been compacted to a later revision than this one. */
export async function isCompacted(client: Client, revision: number, signal: AbortSignal): Promise<boolean> {
  try {
    await patiently(client, signal, (options) => client.count({ key: ANY_KEY, revision, ...options }));
    return false;
  } catch (error) {
    if (hasCode(error, "Compacted")) return true;
    throw error;
  }
}

/** Undefined if the lease has ended. `leases.get` also says so of one that has expired and still has keys. */
export async function grantedTtl(client: Client, lease: bigint): Promise<number | undefined> {
  const { grantedTTL } = await patiently(client, undefined, (options) =>
    client.call(LeaseService.leaseTimeToLive, { ID: lease, keys: false }, options),
  );
  return grantedTTL > 0 ? grantedTTL : undefined;
}

/** Sorted. Undefined if they are not known: the backup can do without them. */
export async function peerUrlsOf(client: Client, signal: AbortSignal): Promise<string[] | undefined> {
  const response = await client.call(ClusterService.memberList, { linearizable: false }, { signal }).catch(() => {});
  const urls = response?.members.flatMap(({ peerURLs }) => peerURLs) ?? [];
  return urls.length === 0 ? undefined : urls.sort();
}

export async function observeCluster(client: Client, signal: AbortSignal): Promise<ObservedCluster> {
  const { clusterId, revision } = await probe(client, signal);
  // With an ID in the request, a member that is about to get its own fails instead of reporting none.
  const status = await client.call(MaintenanceService.status, { history: { knownId: 1n } }, { signal });
  const cluster = { clusterId, revision, peerUrls: (await peerUrlsOf(client, signal)) ?? [] };
  const { historyId, hasStartedEmpty, historyCopy: copy } = status;
  if (historyId === 0n) return { ...cluster, minStartRevision: minStartRevisionOf(status) };
  const copiedMs = copy && Date.parse(copy.since);
  return { ...cluster, historyId, hasStartedEmpty, copiedMs, source: copy?.history ? copy : undefined };
}

/** Each revision takes an entry of the raft log, and a restore begins a new log. A proxy may leave out the index. */
function minStartRevisionOf({ header, raftIndex }: StatusResponse): number {
  return raftIndex > 0 ? Math.max(0, (header?.revision ?? 0) - raftIndex) : 0;
}

/** What the folder had when a probe was sent. */
export type Saved = { readonly dir: string; readonly clusterId: bigint; readonly revision: number };

/** @throws BackupError `OtherHistory` */
export function checkProbe({ clusterId, revision }: Probe, saved: Saved): void {
  if (clusterId !== 0n && saved.clusterId !== 0n && clusterId !== saved.clusterId)
    throw otherHistory(saved.dir, `the cluster's id is ${idToHex(clusterId)}, not ${idToHex(saved.clusterId)}`);
  if (revision < saved.revision)
    throw otherHistory(saved.dir, `the cluster is at revision ${revision}, but ${saved.revision} has been saved`);
}

/**
 * Resolves to the cluster's history ID; undefined beside etcd or an earlier release.
 * @throws BackupError `OtherHistory`
 */
export async function checkHistoryId(
  client: Client,
  { dir, historyId: saved }: { readonly dir: string; readonly historyId: bigint | undefined },
  signal: AbortSignal,
): Promise<bigint | undefined> {
  const { historyId } = await patiently(client, signal, (options) =>
    client.call(MaintenanceService.status, { history: { knownId: saved ?? 0n } }, options),
  );
  if (saved !== undefined && historyId && historyId !== saved)
    throw otherHistory(dir, `the cluster's history ID is ${idToHex(historyId)}, not ${idToHex(saved)}`);
  return historyId || undefined;
}

export function otherHistory(dir: string, evidence: string): BackupError {
  return new BackupError("OtherHistory", `${dir} holds the backup of another cluster: ${evidence}`);
}
