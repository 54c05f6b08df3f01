/**
 * The part "returning": a member returns and needs a snapshot, while etcd's Go client and ours write and read through all
 * endpoints. No call may fail, and no read may be older than the member's start.
 */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { formatBytes, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import { LabCluster, type LabMember } from "@quorate/harness";
import { tempFolder } from "@quorate/testkit";
import type { Part, PartResult } from "../../common/part.ts";
import { buildClientv3 } from "./clientv3.ts";
import { runProgram } from "./program.ts";

export const FEW_ENTRIES: readonly string[] = ["--snapshot-count=100", "--snapshot-catchup-entries=10"];
const FLAGS = [...FEW_ENTRIES, "--quota-backend-bytes=8589934592"];
const VALUE = "v".repeat(100_000);
const [KEYS, QUICK_KEYS] = [20_000, 1_000];
const WRITERS = 8;
const PAUSE_MS = 20;
const MARK = "mark";

export async function testReturning({ recipes: [, { binary }], isQuick }: Part): Promise<PartResult> {
  const program = join(tempFolder(), "clientv3");
  const missing = await buildClientv3(program);
  if (missing !== undefined) throw new Error(missing);
  const cluster = await LabCluster.start({ mode: "spawned", size: 3, flags: FLAGS, program: [binary] });
  try {
    return await returnUnderLoad(cluster, await leaveBehind(cluster, isQuick ? QUICK_KEYS : KEYS), program);
  } finally {
    await cluster.stop();
  }
}

/** Fills the cluster, and returns a stopped member whose next entries no other member has in its log. */
export async function leaveBehind(cluster: LabCluster, keys: number): Promise<LabMember> {
  const db = await cluster.connect();
  for (let i = 0; i < keys; i++) await db.put(`data/${i}`, VALUE);
  const absent = (await cluster.followers())[0]!;
  await absent.stop();
  for (let i = 0; i < QUICK_KEYS; i++) await db.put(MARK, `${i}`);
  // A restart drops the entries before the last snapshot.
  const { running } = cluster;
  await Promise.all(running.map((member) => member.stop()));
  await Promise.all(running.map((member) => cluster.boot(member)));
  await cluster.leader();
  await cluster.settled();
  return absent;
}

async function returnUnderLoad(cluster: LabCluster, absent: LabMember, program: string): Promise<PartResult> {
  const db = await cluster.connect();
  const tally: Tally = { calls: 0, slowestMs: 0, faults: [], isOver: false };
  const writers = Array.from({ length: WRITERS }, (_, i) => writeAndRead(db, `own/${i}`, tally));
  const onAsk = async (): Promise<void> => {
    await cluster.boot(absent);
    await absent.healthy();
  };
  const endpoints = cluster.clientUrls.join();
  const [report] = await runProgram({ program, endpoints, group: "returning", onAsk }).finally(() => {
    tally.isOver = true;
  });
  await Promise.all(writers);
  const { faults } = tally;
  if (report?.saw === undefined) faults.push(`clientv3: ${report?.failed}`);
  if (!absent.process.output().includes("applied snapshot")) faults.push("the member needed no snapshot");
  const size = formatBytes((await absent.ready()).dbSize);
  return {
    count: tally.calls + Number(report?.saw ?? 0),
    unit: "calls",
    failures: faults.map((short) => ({ short, whole: short })),
    note: `, with ${size}; our client's slowest write and read took ${Math.round(tally.slowestMs)} ms`,
  };
}

type Tally = { calls: number; slowestMs: number; readonly faults: string[]; isOver: boolean };

async function writeAndRead(db: Client, key: string, tally: Tally): Promise<void> {
  try {
    while (!tally.isOver) {
      const begunMs = performance.now();
      await db.put(key, "v");
      const mark = await db.get(MARK, { serializable: true });
      if (mark?.text() !== `${QUICK_KEYS - 1}`) throw new Error("a read is older than the member's start");
      tally.calls += 2;
      tally.slowestMs = Math.max(tally.slowestMs, performance.now() - begunMs);
      await delay(PAUSE_MS);
    }
  } catch (error) {
    tally.faults.push(`quorate/client: ${messageOf(error)}`);
  }
}
