/** Puts of long values, where copies, checksums and the disk count and the work for each call does not. */
import { Cluster } from "./cluster.ts";
import type { RowName } from "./figures.ts";
import { singlePut } from "./messages.ts";
import { type PutShape, putLoad, record, type Turn } from "./scenarios.ts";

/** A fast disk fills the default quota within the load. */
const QUOTA_BYTES = 8 * 2 ** 30;

export const PUT_10K: PutShape = { request: singlePut(10_000), connections: 100, streams: 1 };
export const PUT_1M: PutShape = { request: singlePut(1_000_000), connections: 8, streams: 1 };

export const LONG_VALUES: readonly RowName[] = ["put10k", "put1m"];

export async function longValues(turn: Turn): Promise<void> {
  const flags = ["--quota-backend-bytes", String(QUOTA_BYTES)];
  const cluster = await Cluster.start({ system: turn.system, members: 3, folder: turn.folder, flags });
  try {
    const short = { ...turn, scale: { ...turn.scale, seconds: turn.scale.seconds / 2 } };
    if (turn.wants("put10k")) record(turn, "put10k", (await putLoad(short, cluster, PUT_10K)).perSecond);
    if (turn.wants("put1m")) record(turn, "put1m", (await putLoad(short, cluster, PUT_1M)).perSecond);
  } finally {
    await cluster.stop();
  }
}
