/** Three new members: their memory, their first second, and the failover time when their leader is killed or falls silent. */
import { randomInt } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { LabClient } from "@quorate/harness";
import { Cluster } from "../cluster.ts";
import { singlePut } from "../messages.ts";
import { lonePuts } from "../scenarios.ts";
import { settle, type Turn } from "../turn.ts";
import { PUT } from "./connections.ts";
import { BRIEF } from "./queries.ts";

/**
 * Writes do not wait for each other: one that was lost with the leader says nothing about when the next is accepted.
 */
const WRITE_EVERY_MS = 10;
const GIVE_UP_MS = 30_000;
const HEARTBEAT_MS = 100;

export async function fresh(turn: Turn): Promise<void> {
  const cluster = await Cluster.start({ system: turn.system, members: 3, folder: turn.folder });
  try {
    const { residentMb, anonymousMb } = cluster.leaderMemory();
    turn.record("idle", residentMb);
    turn.log(`    of these ${anonymousMb.toFixed(0)} MiB without pages of files`);
    const scale = { ...turn.scale, warmUpSeconds: 0, seconds: 1 };
    if (turn.wants("first")) turn.record("first", (await lonePuts({ ...turn, scale }, cluster)).p50Micros);
    if (turn.wants("failover")) turn.record("failover", await failOver(cluster, () => cluster.killLeader()));
  } finally {
    await cluster.kill();
  }
}

export async function silentLeader({ system, folder, record }: Turn): Promise<void> {
  const cluster = await Cluster.start({ system, members: 3, folder });
  try {
    await settle();
    record("silent", await failOver(cluster, () => cluster.silenceLeader()));
  } finally {
    await cluster.kill();
  }
}

/** Returns the milliseconds from the leader's failure until a follower acknowledges a write. */
async function failOver(cluster: Cluster, failLeader: () => Promise<void> | void): Promise<number> {
  const client = new LabClient(cluster.followerPort);
  try {
    await client.ok(PUT, singlePut(), BRIEF);
    // An election begins at a tick. Without this pause, the length of the start would decide how soon the next one comes.
    await delay(randomInt(HEARTBEAT_MS));
    const failedAt = performance.now();
    await failLeader();
    const acknowledged: number[] = [];
    while (acknowledged[0] === undefined) {
      if (performance.now() - failedAt > GIVE_UP_MS) throw new Error("no write was accepted after the leader failed");
      client.ok(PUT, singlePut(), BRIEF).then(
        () => acknowledged.push(performance.now()),
        () => undefined,
      );
      await delay(WRITE_EVERY_MS);
    }
    return acknowledged[0] - failedAt;
  } finally {
    client.close();
  }
}
