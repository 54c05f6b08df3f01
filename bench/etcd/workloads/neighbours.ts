/** A client that makes one small call at a time, beside one that takes all that it can get. No limits are configured. */
import type { Cluster } from "../cluster.ts";
import { h2loadThroughput } from "../h2load.ts";
import { runLoad } from "../loader.ts";
import { pageOf } from "../messages.ts";
import type { RowName } from "../rows.ts";
import { leadInSeconds } from "../scale.ts";
import { fillLoad, h2loadJob, putLoad, RANGE_PATH, warmUp } from "../scenarios.ts";
import { type Turn, withCluster } from "../turn.ts";
import { ALL_KEYS } from "./keys.ts";

const LISTED = { keys: 10_000, valueBytes: 5_000, passes: 1 };
const LIST_CONNECTIONS = 20;
/** The heavy client outlasts the other, whose process needs time to start. */
const OVERLAP_SECONDS = 1;
/** A tail needs a larger sample than a rate. */
const TAIL_FACTOR = 2;

export function neighbours(turn: Turn): Promise<void> {
  return withCluster(turn, { members: 3 }, async (cluster) => {
    await fillLoad(turn, cluster, LISTED);
    if (turn.wants("fair-list", "list-rate"))
      await beside(turn, cluster, "fair-list", (heavy) => lists(heavy, cluster));
    if (!turn.wants("fair-put")) return;
    await warmUp(turn, cluster);
    await beside(turn, cluster, "fair-put", async (heavy) => (await putLoad(heavy, cluster)).perSecond);
  });
}

async function beside(
  turn: Turn,
  cluster: Cluster,
  row: RowName,
  load: (turn: Turn) => Promise<number>,
): Promise<void> {
  const seconds = TAIL_FACTOR * turn.scale.seconds;
  const job = { port: cluster.leaderPort, connections: 1, warmUpSeconds: leadInSeconds(turn.scale), seconds };
  const [perSecond, { p50Micros, p99Micros, calls }] = await Promise.all([
    load({ ...turn, scale: { ...turn.scale, seconds: seconds + OVERLAP_SECONDS } }),
    runLoad(turn, "oneAtATime", job),
  ]);
  turn.record(row, p99Micros / 1_000);
  const p50 = (p50Micros / 1_000).toFixed(1);
  turn.log(`    ${calls} small calls, p50 ${p50} ms; the other client made ${perSecond.toFixed(1)} calls/s`);
}

async function lists(turn: Turn, cluster: Cluster): Promise<number> {
  const shape = { path: RANGE_PATH, request: pageOf(ALL_KEYS.key, 0), connections: LIST_CONNECTIONS, streams: 1 };
  const { perSecond, answerBytes } = await h2loadThroughput({ ...h2loadJob(turn, cluster), ...shape });
  // Responses that began before the measured time lower the average.
  if (answerBytes < (LISTED.keys * LISTED.valueBytes) / 10) throw new Error(`a list has only ${answerBytes} bytes`);
  turn.record("list-rate", perSecond);
  return perSecond;
}
