/** Three new members: their memory, their first second, and the failover time when their leader is killed. */
import { setTimeout as delay } from "node:timers/promises";
import { LabClient } from "@quorate/harness";
import { Cluster } from "./cluster.ts";
import { PUT } from "./connections.ts";
import { singlePut } from "./messages.ts";
import { BRIEF } from "./queries.ts";
import { lonePuts } from "./scenarios.ts";
import type { Turn } from "./turn.ts";

/**
 * Writes do not wait for each other: one that was lost with the leader says nothing about when the next is accepted.
 */
const WRITE_EVERY_MS = 10;
const GIVE_UP_MS = 30_000;

export async function fresh(turn: Turn): Promise<void> {
  const cluster = await Cluster.start({ system: turn.system, members: 3, folder: turn.folder });
  try {
    const { residentMb, anonymousMb } = cluster.leaderMemory();
    turn.record("idle", residentMb);
    turn.log(`    of these ${anonymousMb.toFixed(0)} MiB without pages of files`);
    const scale = { ...turn.scale, warmUpSeconds: 0, seconds: 1 };
    if (turn.wants("first")) turn.record("first", (await lonePuts({ ...turn, scale }, cluster)).p50Micros);
    if (turn.wants("failover")) turn.record("failover", await failOver(cluster));
  } finally {
    await cluster.kill();
  }
}

/** Milliseconds from the leader's death until a follower acknowledges a write. */
async function failOver(cluster: Cluster): Promise<number> {
  const client = new LabClient(cluster.followerPort);
  try {
    await client.ok(PUT, singlePut(), BRIEF);
    const killedAt = performance.now();
    await cluster.killLeader();
    const acknowledged: number[] = [];
    while (acknowledged[0] === undefined) {
      if (performance.now() - killedAt > GIVE_UP_MS) throw new Error("no write was taken after the leader's death");
      client.ok(PUT, singlePut(), BRIEF).then(
        () => acknowledged.push(performance.now()),
        () => undefined,
      );
      await delay(WRITE_EVERY_MS);
    }
    return acknowledged[0] - killedAt;
  } finally {
    client.close();
  }
}
