/** Power cuts at the machine that takes a backup, and at one that restores it. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { readCatalog } from "@quorate/backup/testing";
import { initialCluster, type LabMember, restoreFlags, SERVER_MAIN } from "@quorate/harness";
import { freePort, request, type Spawned } from "@quorate/testkit";
import { DiskCluster, hasServed, writeAt } from "../disk-cluster.ts";
import { run } from "../programs.ts";
import type { Round } from "../round.ts";

/** What the backup has reported as restorable must survive, and it must continue from there. */
export async function backup(round: Round): Promise<void> {
  const [cluster, disk, port] = [await DiskCluster.withData(round, 1), await round.newDisk(), await freePort()];
  const folder = join(disk.path, "backup");
  cluster.startWrites();
  round.arm(disk.path);
  const flags = [`--listen-metrics=127.0.0.1:${port}`, "--snapshot-interval=1s", "--segment-interval=1s"];
  const running = startBackup(round, cluster, folder, flags);
  let reported = 0;
  await round.cut([disk], [running], async () => {
    const reply = await request(port, "GET", "/metrics", { timeoutMs: 1_000 }).catch(() => undefined);
    reported = Number(/^quorate_backup_revision (\d+)/m.exec(reply?.body ?? "")?.[1] ?? reported);
    return reported > 0 && running.output().split("Saved a snapshot").length > 2;
  });
  await cluster.stopWrites();
  assert.ok((await lastRevisionIn(folder)) >= reported, `the backup has lost revision ${reported}`);
  await backUpAll(round, cluster, folder);
  await quorate("backup", "verify", folder);
  const member = await replaceMember(cluster);
  await quorate("backup", "restore", folder, ...restoreFlags(member));
  await verifyAlone(cluster, member);
}

export async function snapshotRestore(round: Round, isLarge = false): Promise<void> {
  const cluster = await DiskCluster.withData(round, 1);
  if (isLarge) await cluster.grow();
  const file = join(round.folder, "snapshot.db");
  await quorate("snapshot", "save", file, `--endpoints=${cluster.clientUrls[0]}`);
  await cutRestore(round, cluster, ["snapshot", "restore", file]);
}

export async function backupRestore(round: Round): Promise<void> {
  const { cluster, folder } = await backedUpCluster(round);
  await cutRestore(round, cluster, ["backup", "restore", folder]);
}

export async function restoreFrom(round: Round): Promise<void> {
  const { cluster, folder } = await backedUpCluster(round);
  const member = await replaceMember(cluster);
  round.arm(cluster.diskOf(member).path);
  await member.start([initialCluster([member.place]), `--restore-from=${folder}`]);
  await cluster.cut([member], () => hasServed(member));
  await verifyAlone(cluster, member, `--restore-from=${folder}`);
}

/** A restore leaves a whole member, or none. In the second case it has not reported success, and can be repeated. */
async function cutRestore(round: Round, cluster: DiskCluster, command: readonly string[]): Promise<void> {
  const member = await replaceMember(cluster);
  const [disk, args] = [cluster.diskOf(member), [...command, ...restoreFlags(member)]];
  round.arm(disk.path);
  const restore = round.spawn("restore", [SERVER_MAIN, ...args]);
  await round.cut([disk], [restore], () => restore.child.exitCode === 0);
  if (restore.child.exitCode !== 0 && !existsSync(join(member.place.dataDir, "member"))) await quorate(...args);
  await verifyAlone(cluster, member);
}

async function backedUpCluster(round: Round): Promise<{ readonly cluster: DiskCluster; readonly folder: string }> {
  const [cluster, folder] = [await DiskCluster.withData(round, 1), join(round.folder, "backup")];
  await backUpAll(round, cluster, folder);
  return { cluster, folder };
}

/** Runs the backup until it has a snapshot, and some writes after it. */
async function backUpAll(round: Round, cluster: DiskCluster, folder: string): Promise<void> {
  const running = startBackup(round, cluster, folder, []);
  const saved = (revision: number): Promise<void> =>
    round.until(`revision ${revision} is saved`, async () => (await lastRevisionIn(folder)) >= revision, [running]);
  await saved(1);
  await cluster.write(20);
  await saved(await writeAt(cluster.members[0]!));
  await running.stop("SIGTERM");
}

function startBackup(round: Round, { clientUrls }: DiskCluster, folder: string, flags: readonly string[]): Spawned {
  const usual = [`--endpoints=${clientUrls[0]}`, `--to=${folder}`, "--write-interval=100ms"];
  return round.spawn("backup", [SERVER_MAIN, "backup", "run", ...usual, ...flags]);
}

async function lastRevisionIn(folder: string): Promise<number> {
  return (await readCatalog(folder).catch(() => undefined))?.ranges.at(-1)?.last ?? 0;
}

/** Kills the only member, and returns a new one with an empty disk. */
async function replaceMember(cluster: DiskCluster): Promise<LabMember> {
  await cluster.dispose();
  return cluster.place();
}

async function verifyAlone(cluster: DiskCluster, member: LabMember, ...flags: string[]): Promise<void> {
  await member.start([initialCluster([member.place]), ...flags]);
  await cluster.verify();
}

function quorate(...args: string[]): Promise<string> {
  return run(process.execPath, SERVER_MAIN, ...args);
}
