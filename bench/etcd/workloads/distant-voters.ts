/** Puts to three voters in different regions, with the timeouts that the manual advises for that distance. */
import { SlowLink } from "@quorate/testkit";
import { LARGE_QUOTA } from "../cluster.ts";
import { singlePut } from "../messages.ts";
import { type PutShape, putLoad } from "../scenarios.ts";
import { type Turn, withCluster } from "../turn.ts";
import { PUT_1M } from "./long-values.ts";

const ROUND_TRIP_MS = 150;
const FLAGS = [...LARGE_QUOTA, `--heartbeat-interval=${ROUND_TRIP_MS}`, `--election-timeout=${10 * ROUND_TRIP_MS}`];
const SMALL: PutShape = { request: singlePut(), connections: 100, streams: 1 };

export async function distantVoters(turn: Turn): Promise<void> {
  const peerLink = new SlowLink({ roundTripMs: ROUND_TRIP_MS });
  try {
    await withCluster(turn, { members: 3, flags: FLAGS, peerLink }, async (cluster) => {
      if (turn.wants("far")) turn.record("far", (await putLoad(turn, cluster, SMALL)).perSecond);
      if (turn.wants("far1m")) turn.record("far1m", (await putLoad(turn, cluster, PUT_1M)).perSecond);
    });
  } finally {
    peerLink.close();
  }
}
