/** Finds the highest revision that a backup has seen, in any of its histories. */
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

/** Returns 0 unless the snapshot is in a backup's folder. Damage to the other files must not prevent its restore. */
export async function highestRevisionBeside(file: string): Promise<number> {
  if (!/^snapshot-[\da-f]+-\d+-/.test(basename(file))) return 0;
  const folder = dirname(resolve(file));
  return highestRevisionIn(/^history-\d+$/.test(basename(folder)) ? dirname(folder) : folder).catch(() => 0);
}
