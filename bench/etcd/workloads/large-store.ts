/** The scenarios with a large store: filling it, its memory, restarts, compaction, and sending it to a new member. */
import { LabClient } from "@quorate/harness";
import { KVService, newRangeRequest } from "@quorate/proto";
import { Cluster, LARGE_QUOTA, quotaFlags } from "../cluster.ts";
import { runLoad } from "../loader.ts";
import type { DataSet } from "../loads.ts";
import { recordLoopDelay, withLoopSampler } from "../loop-delay.ts";
import { MIB } from "../process-figures.ts";
import { fillLoad, STREAMS, writtenOnce } from "../scenarios.ts";
import { settle, type Turn, withCluster, withFilledCluster } from "../turn.ts";
import { compactAll } from "./compaction-loads.ts";
import { secondsSince } from "./connections.ts";
import { ALL_KEYS } from "./keys.ts";
import { LONG, statusOf } from "./queries.ts";

const SMALL_VALUE_BYTES = 100;
export const LARGE_VALUE_BYTES = 16_000;
/** A restarted member rewrites this share of its keys, so that its memory includes the buffers of a write load. */
const REWRITTEN_SHARE = 0.05;
/** The strict check would delay each change of membership by five seconds. */
const JOIN_FLAGS = ["--snapshot-count", "1000", "--strict-reconfig-check=false", ...LARGE_QUOTA];
/** Both systems keep the last 5,000 entries for followers. These small ones push the fill out of the log. */
const JOIN_LAST_PUTS = { connections: 8, streams: STREAMS, count: 7_000, keys: 1 };

export function writtenTwice(keys: number): DataSet {
  return { keys, valueBytes: SMALL_VALUE_BYTES, passes: 2 };
}

export async function largeStore(turn: Turn): Promise<void> {
  const { record, wants } = turn;
  const keys = turn.scale.largeKeys;
  await withCluster(turn, { members: 1, flags: LARGE_QUOTA }, async (cluster) => {
    record("fill", await fillLoad(turn, cluster, writtenTwice(keys)));
    await settle();
    if (wants("crash")) record("crash", await restart(turn, cluster, "SIGKILL", keys));
    if (wants("compact", "dbsize")) await compact(turn, cluster);
    await checkKeyCount(cluster, keys);
  });
}

/** In each round a new process opens the same store, and its memory is measured after some writes. */
export function restartedStore(turn: Turn): AsyncGenerator<void, void> {
  const keys = turn.scale.largeKeys;
  return restarts(turn, writtenTwice(keys), async (cluster, elapsedMs) => {
    turn.record("restart", elapsedMs / 1_000);
    await fillLoad(turn, cluster, {
      keys: Math.ceil(keys * REWRITTEN_SHARE),
      valueBytes: SMALL_VALUE_BYTES,
      passes: 1,
    });
    await settle();
    turn.record("anon", cluster.leaderMemory().anonymousMb);
    await checkKeyCount(cluster, keys);
  });
}

/** Returns the seconds from the new start to the first read. */
async function restart({ log }: Turn, cluster: Cluster, signal: "SIGTERM" | "SIGKILL", keys: number): Promise<number> {
  const signalledAt = performance.now();
  await (signal === "SIGTERM" ? cluster.stop() : cluster.kill());
  log(`    the member exited ${secondsSince(signalledAt).toFixed(1)} s after ${signal}`);
  const elapsedMs = await cluster.startAgain();
  await checkKeyCount(cluster, keys);
  return elapsedMs / 1_000;
}

function compact({ record, log }: Turn, cluster: Cluster): Promise<void> {
  return LabClient.with(cluster.leaderPort, async (client) => {
    const before = await statusOf(client);
    record("compact", (await compactAll(client)) / 1_000);
    const { dbSize, dbSizeInUse } = await statusOf(client);
    record("dbsize", dbSize / MIB);
    log(`    ${(dbSizeInUse / MIB).toFixed(0)} MiB in use; dbSize was ${(before.dbSize / MIB).toFixed(0)} MiB before`);
  });
}

async function checkKeyCount(cluster: Cluster, keys: number): Promise<void> {
  const request = newRangeRequest({ ...ALL_KEYS, countOnly: true });
  const { count } = await LabClient.with(cluster.leaderPort, (client) => client.ok(KVService.range, request, LONG));
  if (count !== keys) throw new Error(`the store has ${count} keys instead of ${keys}`);
}

export function manyKeys(turn: Turn): Promise<void> {
  return scaleRun(turn, "many", turn.scale.scaleKeys, SMALL_VALUE_BYTES);
}

export function manyBytes(turn: Turn): Promise<void> {
  return scaleRun(turn, "big", (turn.scale.scaleGb * 1e9) / LARGE_VALUE_BYTES, LARGE_VALUE_BYTES);
}

/** The baseline gets a tenth of the keys. */
async function scaleRun(turn: Turn, prefix: "many" | "big", allKeys: number, valueBytes: number): Promise<void> {
  const keys = Math.ceil(turn.side === "tenth" ? allKeys / 10 : allKeys);
  await withCluster(
    withLoopSampler(turn),
    { members: 1, flags: quotaFlags(2 * keys * valueBytes) },
    async (cluster) => {
      const emptyMb = cluster.leaderMemory().anonymousMb;
      const fill = (): Promise<number> => fillLoad(turn, cluster, { keys, valueBytes, passes: 1 });
      const seconds = await recordLoopDelay(turn, cluster, `${prefix}-loop`, fill);
      turn.record(`${prefix}-fill`, (seconds * 1e6) / keys);
      await settle();
      const { anonymousMb } = cluster.leaderMemory();
      turn.record(`${prefix}-anon`, ((anonymousMb - emptyMb) * MIB) / keys);
      const { dbSize } = await LabClient.with(cluster.leaderPort, statusOf);
      turn.log(`    anonymous memory ${anonymousMb.toFixed(0)} MiB, dbSize ${(dbSize / MIB).toFixed(0)} MiB`);
      if (turn.wants(`${prefix}-restart`))
        turn.record(`${prefix}-restart`, await restart(turn, cluster, "SIGTERM", keys));
    },
  );
}

/** In each round a new member receives the whole store as a snapshot, and is removed again. */
export function newMember(turn: Turn): AsyncGenerator<void, void> {
  const fill = async (cluster: Cluster): Promise<void> => {
    await fillLoad(turn, cluster, writtenOnce(turn.scale.startKeys));
    await runLoad(turn, "put", { port: cluster.leaderPort, ...JOIN_LAST_PUTS });
  };
  return withFilledCluster(turn, { members: 3, flags: JOIN_FLAGS }, fill, async (cluster) => {
    const { elapsedMs, cpuSeconds } = await cluster.joinAndLeave();
    turn.record("join", elapsedMs);
    turn.log(`    ${cpuSeconds.toFixed(1)} s of CPU, all members`);
  });
}

/** In each round the member starts with the same data. */
export function start(turn: Turn): AsyncGenerator<void, void> {
  return restarts(turn, writtenOnce(turn.scale.startKeys), (_, elapsedMs) => turn.record("start", elapsedMs));
}

/** Fills one member, which then runs only during its rounds. */
async function* restarts(
  turn: Turn,
  data: DataSet,
  onStarted: (cluster: Cluster, elapsedMs: number) => Promise<void> | void,
): AsyncGenerator<void, void> {
  const cluster = await filledAndStopped(turn, data);
  try {
    for (;;) {
      yield;
      await onStarted(cluster, await cluster.startAgain());
      await cluster.stop();
    }
  } finally {
    await cluster.kill();
  }
}

export async function filledAndStopped(turn: Pick<Turn, "system" | "folder" | "log">, data: DataSet): Promise<Cluster> {
  const cluster = await Cluster.start({ ...turn, members: 1, flags: LARGE_QUOTA });
  try {
    await fillLoad(turn, cluster, data);
    return cluster;
  } finally {
    await cluster.stop();
  }
}
