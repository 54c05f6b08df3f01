/** The loads that imitate Kubernetes: writes alone, and writes with lists and compactions. Each runs in its own process (loader-main.ts). */
import { setTimeout as delay } from "node:timers/promises";
import { freeBytes } from "@quorate/base";
import { LabClient } from "@quorate/harness";
import { decodeRangeResponse, encodeRangeRequest, KVService, newRangeRequest } from "@quorate/proto";
import { percentile } from "../measure.ts";
import { Connections, RANGE, secondsSince } from "./connections.ts";
import { type KeyRange, NAMESPACE_GROUPS, namespaceGroup } from "./keys.ts";
import { Objects, type ObjectsOptions } from "./objects.ts";
import { memoryOf } from "./process-figures.ts";
import { LONG, statusOf } from "./queries.ts";

/** The default page size of Kubernetes' clients. */
const LIST_PAGE = 500;
const LIST_EVERY_MS = 1_000;
const STEADY_UPDATES_PER_SECOND = 500;
/** The two phases of the steady load, in compaction intervals. */
const FIXED_RATE_INTERVALS = 2;
const FULL_SPEED_INTERVALS = 0.25;

/** `writes` includes the creations and the warm-up. */
export async function kubernetesWrites(
  job: ObjectsOptions & { warmUpSeconds: number; seconds: number },
): Promise<{ perSecond: number; writes: number; refused: number }> {
  const objects = await Objects.create(job);
  await objects.updateAtFullSpeed(job.warmUpSeconds);
  const perSecond = await objects.updateAtFullSpeed(job.seconds);
  return { perSecond, writes: job.objects + objects.updates, refused: objects.connections.refused };
}

type SteadyJob = ObjectsOptions & { readonly compactSeconds: number; readonly leaderPid: number };
type Chores = { lists: number; compactions: number };

/**
 * Latency, dbSize and memory are measured at a fixed rate, because a faster system would otherwise have more history to store. The rate is
 * measured afterwards at full speed, starting with a compaction.
 */
export async function steadyState(
  job: SteadyJob,
): Promise<Chores & { perSecond: number; p99Ms: number; dbSize: number; anonymousMb: number; refused: number }> {
  const objects = await Objects.create(job);
  const client = new LabClient(job.port);
  const done = new AbortController();
  const chores = listAndCompact(job, objects, client, done.signal);
  const latencies = await objects.updateAtRate(STEADY_UPDATES_PER_SECOND, FIXED_RATE_INTERVALS * job.compactSeconds);
  const { anonymousMb } = memoryOf(job.leaderPid);
  const { dbSize } = await statusOf(client);
  const perSecond = await objects.updateAtFullSpeed(FULL_SPEED_INTERVALS * job.compactSeconds);
  done.abort();
  const { refused } = objects.connections;
  return { perSecond, p99Ms: percentile(latencies, 0.99), dbSize, anonymousMb, refused, ...(await chores) };
}

/** Compacts only between lists and behind the watchers, so that neither loses a revision that it needs. */
async function listAndCompact(job: SteadyJob, objects: Objects, client: LabClient, done: AbortSignal): Promise<Chores> {
  const connection = new Connections({ port: job.port, connections: 1 });
  const chores = { lists: 0, compactions: 0 };
  for (const startedAt = performance.now(); !done.aborted; chores.lists++) {
    if (secondsSince(startedAt) >= (chores.compactions + 1) * job.compactSeconds) {
      await client.ok(KVService.compact, { revision: objects.watchedRevision, physical: false }, LONG);
      chores.compactions++;
    }
    await Promise.all([list(connection, namespaceGroup(chores.lists % NAMESPACE_GROUPS)), delay(LIST_EVERY_MS)]);
  }
  return chores;
}

/** Reads all pages at the revision of the first. @throws Error if they do not add up to its count. */
async function list(connection: Connections, range: KeyRange): Promise<void> {
  const request = newRangeRequest({ ...range, limit: LIST_PAGE });
  let missing: number | undefined;
  for (let hasMore = true; hasMore; ) {
    const bytes = await connection.call(0, RANGE, encodeRangeRequest(request));
    const { header, kvs, count, more } = decodeRangeResponse(bytes);
    missing = (missing ?? count) - kvs.length;
    request.revision ||= header?.revision ?? 0;
    request.key = Uint8Array.of(...(kvs.at(-1)?.key ?? []), 0);
    hasMore = more;
    freeBytes(bytes);
  }
  if (missing !== 0) throw new Error(`a list lacks ${missing} objects`);
}
