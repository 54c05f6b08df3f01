/** Measures compactions that remove a small part of a large store, on three members under writes. */
import { LabClient } from "@quorate/harness";
import { type Cluster, quotaFlags } from "../cluster.ts";
import { runLoad } from "../loader.ts";
import { MIB } from "../process-figures.ts";
import { fillLoad } from "../scenarios.ts";
import { settle, type Turn, withCluster, withFilledCluster } from "../turn.ts";
import { compactAll, OBJECT_BYTES } from "./compaction-loads.ts";
import { LARGE_VALUE_BYTES } from "./large-store.ts";
import { statusOf } from "./queries.ts";

/** Up to this size, the default quota of 2 GiB is enough and the members need no flag. */
const DEFAULT_QUOTA_GB = 1;

export function repeatedCompaction(turn: Turn): AsyncGenerator<void, void> {
  const { compactedGb } = turn.scale;
  const bytes = (compactedGb * 1e9) / (turn.side === "tenth" ? 10 : 1);
  const keys = Math.ceil(bytes / OBJECT_BYTES);
  const flags = compactedGb > DEFAULT_QUOTA_GB ? quotaFlags(2 * keys * OBJECT_BYTES) : [];
  const fill = async (cluster: Cluster): Promise<void> => {
    await fillAll(turn, cluster, keys, OBJECT_BYTES);
    turn.log(`    the first compaction took ${(await LabClient.with(cluster.leaderPort, compactAll)).toFixed(0)} ms`);
  };
  return withFilledCluster(turn, { members: 3, flags }, fill, async ({ leaderPort: port }, round) => {
    const { elapsedMs, p99Ms } = await runLoad(turn, "compactAgain", { port, connections: 1, keys, round });
    turn.record("recompact", elapsedMs);
    turn.record("recompact-p99", p99Ms);
    turn.record("recompact-scale", elapsedMs);
  });
}

/** @throws Error if there was an election after the fill, or if a write or a compaction failed. */
export function endurance(turn: Turn): Promise<void> {
  const { scale, record, log } = turn;
  const keys = Math.ceil((scale.enduranceGb * 1e9) / LARGE_VALUE_BYTES);
  return withCluster(turn, { members: 3, flags: quotaFlags(2 * keys * LARGE_VALUE_BYTES) }, async (cluster) => {
    await fillAll(turn, cluster, keys, LARGE_VALUE_BYTES);
    const termBefore = await cluster.term();
    const seconds = scale.minutes * 60;
    const { writes, p99Ms, longestMs, compactionsMs, refused, firstError } = await runLoad(turn, "endure", {
      ports: [cluster.leaderPort, ...cluster.followerPorts],
      keys,
      valueBytes: LARGE_VALUE_BYTES,
      seconds,
      compactSeconds: Math.min(seconds, scale.compactSeconds),
    });
    log(`    ${writes} writes: p99 ${p99Ms.toFixed(1)} ms, the longest ${longestMs.toFixed(0)} ms`);
    log(`    the compactions took ${compactionsMs.map((ms) => ms.toFixed(0)).join(", ")} ms`);
    if (refused > 0) throw new Error(`${refused} calls failed, the first with ${firstError}`);
    const term = await cluster.term();
    if (term !== termBefore) throw new Error(`there was an election: the term rose from ${termBefore} to ${term}`);
    record("endure-p99", p99Ms);
    record("endure-compact", Math.max(...compactionsMs));
  });
}

/** Fills the store, and waits until the followers have applied all of it. */
async function fillAll(turn: Turn, cluster: Cluster, keys: number, valueBytes: number): Promise<void> {
  await fillLoad(turn, cluster, { keys, valueBytes, passes: 1 });
  await cluster.caughtUp();
  await settle();
  await cluster.followLeader();
  const { dbSize } = await LabClient.with(cluster.leaderPort, statusOf);
  turn.log(`    dbSize ${(dbSize / MIB).toFixed(0)} MiB`);
}
