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

/**
 * The result of reading the cluster's revision. `monotonicMs` is when the request was sent. `clusterId` is 0 if a proxy
 * has omitted it.
 */
export type Probe = Mark & { readonly clusterId: bigint; readonly monotonicMs: number };

/** An arbitrary key, for reads in which only the response header or the error matters. */
const ANY_KEY = Uint8Array.of(0);

/**
 * The timeout for the second attempt at a read. The response may be queued behind a full HTTP/2 flow-control window of
 * watch data. This timeout lets that much data arrive at 10 kB/s.
 */
const RETRY_TIMEOUT_MS = 120_000;

/**
 * Runs a read, and repeats it with a longer timeout if it times out while a member is still connected. On a slow link,
 * the response can be queued behind the watch's data.
 */
export async function retryOnTimeout<T>(
  client: Client,
  signal: AbortSignal | undefined,
  read: (options: CallOptions) => Promise<T>,
): Promise<T> {
  try {
    return await read({ signal });
  } catch (error) {
    if (!hasCode(error, "Timeout") || client.endpoints.every(({ state }) => state !== "ready")) throw error;
    return read({ signal, timeoutMs: RETRY_TIMEOUT_MS });
  }
}

export async function probe(client: Client, signal: AbortSignal): Promise<Probe> {
  const { wallMs: sentMs, monotonicMs } = now();
  const request = newRangeRequest({ key: ANY_KEY, countOnly: true });
  const { header } = await retryOnTimeout(client, signal, (options) => client.call(KVService.range, request, options));
  const times = { sentMs, monotonicMs, receivedMs: now().wallMs };
  return { revision: header?.revision ?? 0, clusterId: header?.clusterId ?? 0n, ...times };
}

/** Returns true if the cluster has been compacted past `revision`. */
export async function isCompacted(client: Client, revision: number, signal: AbortSignal): Promise<boolean> {
  try {
    await retryOnTimeout(client, signal, (options) => client.count({ key: ANY_KEY, revision, ...options }));
    return false;
  } catch (error) {
    if (hasCode(error, "Compacted")) return true;
    throw error;
  }
}

/**
 * Returns a lease's granted TTL, or undefined if the lease is gone. An expired lease keeps its keys until it is
 * revoked, so the backup still needs its TTL. `leases.get` would report such a lease as gone, and is therefore not
 * used.
 */
export async function grantedTtl(client: Client, lease: bigint): Promise<number | undefined> {
  const { grantedTTL } = await retryOnTimeout(client, undefined, (options) =>
    client.call(LeaseService.leaseTimeToLive, { ID: lease, keys: false }, options),
  );
  return grantedTTL > 0 ? grantedTTL : undefined;
}

/** Returns the members' peer URLs, sorted. They are optional for the backup, so a failure gives undefined. */
export async function peerUrlsOf(client: Client, signal: AbortSignal): Promise<string[] | undefined> {
  const response = await client.call(ClusterService.memberList, { linearizable: false }, { signal }).catch(() => {});
  const urls = response?.members.flatMap(({ peerURLs }) => peerURLs) ?? [];
  return urls.length === 0 ? undefined : urls.sort();
}

export async function observeCluster(client: Client, signal: AbortSignal): Promise<ObservedCluster> {
  const { clusterId, revision } = await probe(client, signal);
  // A new cluster needs a moment to agree on the ID of its data (the history ID). A nonzero `knownId` makes the request
  // fail during that time, so that the cluster is not mistaken for etcd, which has no such ID.
  const status = await client.call(MaintenanceService.status, { history: { knownId: 1n } }, { signal });
  const cluster = { clusterId, revision, peerUrls: (await peerUrlsOf(client, signal)) ?? [] };
  const { historyId, hasStartedEmpty, historyCopy: copy } = status;
  if (historyId === 0n) return { ...cluster, minStartRevision: minStartRevisionOf(status) };
  const copiedMs = copy && Date.parse(copy.since);
  return { ...cluster, historyId, hasStartedEmpty, copiedMs, source: copy?.history ? copy : undefined };
}

/**
 * Returns a lower bound for the revision at which the cluster started. Every revision needs a raft entry, so revisions
 * beyond the raft index came from a restore. Returns 0 if a proxy has omitted the index.
 */
function minStartRevisionOf({ header, raftIndex }: StatusResponse): number {
  return raftIndex > 0 ? Math.max(0, (header?.revision ?? 0) - raftIndex) : 0;
}

/**
 * The backup's cluster ID and last revision. Read them before sending the probe, or the backup could advance meanwhile
 * and seem to be ahead of the cluster.
 */
export type Saved = { readonly dir: string; readonly clusterId: bigint; readonly revision: number };

/**
 * Checks that the cluster has the saved cluster ID, and at least the saved revision.
 * @throws BackupError `OtherHistory`
 */
export function checkProbe({ clusterId, revision }: Probe, saved: Saved): void {
  if (clusterId !== 0n && saved.clusterId !== 0n && clusterId !== saved.clusterId)
    throw otherHistory(saved.dir, `the cluster's id is ${idToHex(clusterId)}, not ${idToHex(saved.clusterId)}`);
  if (revision < saved.revision)
    throw otherHistory(saved.dir, `the cluster is at revision ${revision}, but ${saved.revision} has been saved`);
}

/**
 * Resolves to the ID of the cluster's data, which a restore changes. etcd and earlier releases give undefined.
 * @throws BackupError `OtherHistory` if the ID differs from the saved ID.
 */
export async function checkHistoryId(
  client: Client,
  { dir, historyId: saved }: { readonly dir: string; readonly historyId: bigint | undefined },
  signal: AbortSignal,
): Promise<bigint | undefined> {
  const { historyId } = await retryOnTimeout(client, signal, (options) =>
    client.call(MaintenanceService.status, { history: { knownId: saved ?? 0n } }, options),
  );
  if (saved !== undefined && historyId && historyId !== saved)
    throw otherHistory(dir, `the cluster's history ID is ${idToHex(historyId)}, not ${idToHex(saved)}`);
  return historyId || undefined;
}

export function otherHistory(dir: string, evidence: string): BackupError {
  return new BackupError("OtherHistory", `${dir} holds the backup of another cluster: ${evidence}`);
}
