/** Puts of long values, where copies, checksums and the disk dominate the cost per call. */
import { LARGE_QUOTA } from "../cluster.ts";
import { singlePut } from "../messages.ts";
import { type PutShape, putLoad, warmUp } from "../scenarios.ts";
import { type Turn, withCluster } from "../turn.ts";

export const PUT_10K: PutShape = { request: singlePut(10_000), connections: 100, streams: 1 };
export const PUT_1M: PutShape = { request: singlePut(1_000_000), connections: 8, streams: 1 };

export function longValues(turn: Turn): Promise<void> {
  return withCluster(turn, { members: 3, flags: LARGE_QUOTA }, async (cluster) => {
    await warmUp(turn, cluster, { shape: PUT_10K });
    if (turn.wants("put10k")) turn.record("put10k", (await putLoad(turn, cluster, PUT_10K)).perSecond);
    if (turn.wants("put1m")) turn.record("put1m", (await putLoad(turn, cluster, PUT_1M)).perSecond);
  });
}
