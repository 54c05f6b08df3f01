/** Finds the highest revision that a cluster is known to have reached, also before its earlier restores. */
import { readdir } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { openBackups } from "@quorate/backup";
import { silentLogger } from "@quorate/base";
import { readHistoryRecord } from "@quorate/server";
import { dataDir } from "@quorate/storage";

/** Returns 0 if the location has no backup. */
export async function highestRevisionIn(location: string): Promise<number> {
  const ends = (await openBackups(location)).flatMap(({ snapshots, segments, gaps }) => [
    snapshots.at(-1)?.revision,
    segments.at(-1)?.last,
    gaps.at(-1)?.last,
  ]);
  return Math.max(0, ...ends.map((end) => end ?? 0));
}

/**
 * Returns the highest revision of the backup that contains this snapshot file. Returns 0 if the file is not part of a
 * backup. It also returns 0 if the backup cannot be read, because the snapshot alone is enough for a restore.
 */
export async function highestRevisionBeside(file: string): Promise<number> {
  if (!/^snapshot-[\da-f]+-\d+-/.test(basename(file))) return 0;
  const folder = dirname(resolve(file));
  return highestRevisionIn(/^history-\d+$/.test(basename(folder)) ? dirname(folder) : folder).catch(() => 0);
}

/**
 * Returns the highest revision at which a restored cluster has run in a directory that was moved aside from `target`,
 * as to `target.old-TIME`, or 0. An operator who repeats a restore with the same bump would use that revision again.
 */
export async function highestRevisionSetAside(target: string): Promise<number> {
  const [parent, name] = [dirname(resolve(target)), basename(resolve(target))];
  const others = (await readdir(parent).catch(() => [])).filter((other) => other.startsWith(`${name}.`));
  const read = (other: string) => readHistoryRecord(dataDir(join(parent, other)), silentLogger).catch(() => undefined);
  const records = await Promise.all(others.map(read));
  return Math.max(0, ...records.map((record) => (record?.kind === "known" ? (record.revision ?? 0) : 0)));
}
