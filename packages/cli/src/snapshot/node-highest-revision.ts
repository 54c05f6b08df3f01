/** Finds the highest revision in a backup, including the files from before earlier restores of the cluster. */
import { basename, dirname, resolve } from "node:path";
import { openBackups } from "@quorate/backup";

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
