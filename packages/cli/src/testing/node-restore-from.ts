/** What the tests of --restore-from share. */
import { mkdirSync, rmSync } from "node:fs";
import type { TestContext } from "node:test";
import { get, LabCluster, LabMember, newPlace, pairs, put, spawnMember } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { findLatest } from "../restore-from/node-backups.ts";

/** This is longer than the usual deadline, because a restore starts four processes one after the other. */
const WITHIN_MS = 240_000;

/** Creates a cluster without starting its members. The cluster is stopped after the test. */
export async function placeCluster(t: TestContext, size: number): Promise<LabCluster> {
  const cluster = new LabCluster({ mode: "spawned", size });
  t.after(() => cluster.stop());
  for (let i = 1; i <= size; i++) {
    const place = await newPlace(cluster.root, `m${i}`);
    cluster.members.push(new LabMember(place, "spawned", undefined, { withinMs: WITHIN_MS }));
  }
  return cluster;
}

/** Runs a backup until it has a put of `key` that comes after its snapshot. Returns the revision of the put. */
export async function backUp(cluster: LabCluster, location: string, key: string): Promise<number> {
  const [member] = cluster.running as [LabMember];
  const flags = [`--to=${location}`, `--endpoints=127.0.0.1:${member.place.clientPort}`];
  mkdirSync(location, { recursive: true });
  const backup = spawnMember(["backup", "run", ...flags], `${location}.log`);
  const saves = async (text: string): Promise<number> => {
    const { revision } = (await member.client.ok(KVService.put, put(key, text))).header!;
    await cluster.wait(`the backup has revision ${revision}`, async () => {
      const access = { location, identityFile: undefined, tempDir: cluster.root };
      const point = await findLatest(access, () => {}).catch(() => undefined);
      return point?.revision === revision || undefined;
    });
    return revision;
  };
  try {
    await saves("early");
    return await saves("saved");
  } finally {
    await backup.stop("SIGTERM");
  }
}

export async function loseVolumes(members: readonly LabMember[]): Promise<void> {
  for (const member of members) await member.kill();
  for (const { place } of members) rmSync(place.dataDir, { recursive: true });
}

/** Waits until the member serves. */
export async function read(member: LabMember, key: string): Promise<{ found: string[]; revision: number }> {
  await member.ready();
  const { kvs, header } = await member.client.ok(KVService.range, get(key));
  return { found: pairs(kvs), revision: header!.revision };
}

/** Waits for a line of the current process. */
export function logs(member: LabMember, pattern: RegExp): Promise<true> {
  return member.waitAlive(`it logs ${pattern}`, () => pattern.test(member.process.output()) || undefined);
}
