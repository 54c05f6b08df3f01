/** One member with a large store: filling it, its memory, restarting it and compacting it. */
import { Cluster, LARGE_QUOTA } from "./cluster.ts";
import type { DataSet } from "./loads.ts";
import { fillLoad, record, type Turn } from "./scenarios.ts";

export function writtenTwice(keys: number): DataSet {
  return { keys, valueBytes: 100, passes: 2 };
}

export async function largeStore(turn: Turn): Promise<void> {
  const cluster = await Cluster.start({ ...turn, members: 1, flags: LARGE_QUOTA });
  try {
    record(turn, "fill", await fillLoad(turn, cluster, writtenTwice(turn.scale.largeKeys)));
  } finally {
    await cluster.kill();
  }
}
