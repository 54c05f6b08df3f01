/** The loads that imitate Kubernetes: writes alone, and writes with lists and compactions. Each runs in its own process (loader-main.ts). */
import { setTimeout as delay } from "node:timers/promises";
import { LabClient } from "@quorate/harness";
import { KVService, newRangeRequest } from "@quorate/proto";
import { percentile } from "../../measure.ts";
import { Objects, type ObjectsOptions } from "../objects.ts";
import { memoryOf } from "../process-figures.ts";
import { Connections, runEach, secondsSince } from "./connections.ts";
import { NAMESPACE_GROUPS, namespaceGroup } from "./keys.ts";
import { LIST_PAGE, list } from "./list.ts";
import { LONG, statusOf } from "./queries.ts";

const LIST_EVERY_MS = 1_000;
const STEADY_UPDATES_PER_SECOND = 500;
/** The two steady loads last for so many compaction intervals. */
const FIXED_RATE_INTERVALS = 2;
const FULL_SPEED_INTERVALS = 0.25;
const HISTORY_WORKERS = 200;

/** `writes` includes the creations and the warm-up. */
export async function kubernetesWrites(
  job: ObjectsOptions & { warmUpSeconds: number; seconds: number },
): Promise<{ perSecond: number; writes: number; refused: number }> {
  const objects = await Objects.create(job);
  await objects.updateAtFullSpeed(job.warmUpSeconds);
  const perSecond = await objects.updateAtFullSpeed(job.seconds);
  return { perSecond, writes: job.objects + objects.updates, refused: objects.connections.refused };
}

type SteadyJob = ObjectsOptions & { readonly compactSeconds: number };

/** Latency, dbSize and memory are measured at a fixed rate, because a faster system would otherwise have more history to store. */
export async function steadyState(
  job: SteadyJob & { readonly leaderPid: number },
): Promise<{ p99Ms: number; dbSize: number; anonymousMb: number; refused: number }> {
  const objects = await Objects.create(job);
  const client = new LabClient(job.port);
  const startedAt = performance.now();
  let compactions = 0;
  // It compacts only between lists and up to the watchers, so that neither loses a revision that it needs.
  const stopLists = startLists(job.port, async () => {
    if (secondsSince(startedAt) < (compactions + 1) * job.compactSeconds) return;
    await client.ok(KVService.compact, { revision: objects.watchedRevision, physical: false }, LONG);
    compactions++;
  });
  const latencies = await objects.updateAtRate(STEADY_UPDATES_PER_SECOND, FIXED_RATE_INTERVALS * job.compactSeconds);
  const { anonymousMb } = memoryOf(job.leaderPid);
  const { dbSize } = await statusOf(client);
  await stopLists();
  return { p99Ms: percentile(latencies, 0.99), dbSize, anonymousMb, refused: objects.connections.refused };
}

/**
 * Measures the rate of updates from the start of a compaction, which removes the history of one interval of
 * `steadyState`. `history` counts the updates since the last compaction, both in the job and in the result.
 */
export async function compactAtFullSpeed(
  job: SteadyJob & { readonly history: number },
): Promise<{ perSecond: number; history: number; refused: number }> {
  const objects = await Objects.open(job);
  const missing = STEADY_UPDATES_PER_SECOND * job.compactSeconds - job.history;
  await runEach(missing, HISTORY_WORKERS, () => objects.updateNext());
  await objects.allWatched();
  const before = objects.updates;
  // A physical compaction responds when it has finished, so that it does not run into the next system's turn.
  const request = { revision: objects.watchedRevision, physical: true };
  const compaction = new LabClient(job.port).ok(KVService.compact, request, LONG);
  const stopLists = startLists(job.port);
  const perSecond = await objects.updateAtFullSpeed(FULL_SPEED_INTERVALS * job.compactSeconds);
  await Promise.all([stopLists(), compaction]);
  return { perSecond, history: objects.updates - before, refused: objects.connections.refused };
}

/** Lists a hundredth of the objects each second. Returns a function that stops it. */
function startLists(port: number, beforeEach?: () => Promise<void>): () => Promise<void> {
  const connection = new Connections({ port, connections: 1 });
  let isStopped = false;
  const run = async (): Promise<void> => {
    for (let n = 0; !isStopped; n++) {
      await beforeEach?.();
      const request = newRangeRequest({ ...namespaceGroup(n % NAMESPACE_GROUPS), limit: LIST_PAGE });
      await Promise.all([list(connection, 0, request), delay(LIST_EVERY_MS)]);
    }
  };
  const running = run();
  return () => {
    isStopped = true;
    return running;
  };
}
