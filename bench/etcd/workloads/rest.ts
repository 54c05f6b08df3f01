/** The CPU time of three members that get no requests: right after their start, and once they have settled. */
import { setTimeout as delay } from "node:timers/promises";
import { threadNanoseconds } from "../process-figures.ts";
import type { RowName } from "../rows.ts";
import { type Turn, withCluster } from "../turn.ts";

/** A thread's time can no longer be read once it has exited, so it is sampled during the period. */
const SAMPLE_MS = 1_000;

export function atRest(turn: Turn): Promise<void> {
  const { scale, wants, record } = turn;
  return withCluster(turn, { members: 3 }, async (cluster) => {
    const term = await cluster.term();
    const settledAt = performance.now() + scale.settleSeconds * 1_000;
    const measure = (): Promise<number> => cpuMsPerSecond(cluster.pids, scale.restSeconds);
    const figures = new Map<RowName, number>();
    if (wants("rest-first")) figures.set("rest-first", await measure());
    if (wants("rest-settled")) {
      await delay(Math.max(0, settledAt - performance.now()));
      figures.set("rest-settled", await measure());
    }
    // The term is not read between the periods, because a request would make the members run new code.
    if ((await cluster.term()) !== term) throw new Error("there was an election, so the members were not at rest");
    for (const [row, figure] of figures) record(row, figure);
  });
}

/** Waits for `seconds`, and returns the milliseconds of CPU per second that these processes used together. */
async function cpuMsPerSecond(pids: readonly number[], seconds: number): Promise<number> {
  const sample = (): [string, number][] => pids.flatMap((pid) => [...threadNanoseconds(pid)]);
  const [first, startedAt] = [new Map(sample()), performance.now()];
  const last = new Map(first);
  const leftMs = (): number => startedAt + seconds * 1_000 - performance.now();
  while (leftMs() > 0) {
    await delay(Math.min(SAMPLE_MS, leftMs()));
    for (const [id, nanoseconds] of sample()) last.set(id, nanoseconds);
  }
  const usedNs = [...last].reduce((sum, [id, nanoseconds]) => sum + nanoseconds - (first.get(id) ?? 0), 0);
  return usedNs / 1e6 / ((performance.now() - startedAt) / 1_000);
}
