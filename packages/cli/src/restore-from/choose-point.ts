/** Chooses what --restore-from restores. Nobody is watching, so it fails rather than pass over data. Does no I/O. */
import { type Catalog, planRestore } from "@quorate/backup";
import type { BackupPort } from "@quorate/server";

export type BackupPoint = NonNullable<Awaited<ReturnType<BackupPort["findLatest"]>>>;

/** A history begins with a snapshot. One that has run this long without any has probably lost its files. */
const FIRST_SNAPSHOT_MS = 60 * 60_000;
/** A cluster in which nothing has been written has this revision. */
const FIRST_REVISION = 1;

/**
 * Returns undefined if nothing has ever been saved.
 * @param histories Newest first.
 * @throws if the newest revision cannot be restored.
 */
export function choosePoint(histories: readonly Catalog[], warn: (line: string) => void): BackupPoint | undefined {
  const highestRevision = Math.max(FIRST_REVISION, ...histories.map(lastRevision));
  for (const catalog of histories) {
    const { dir, history, snapshots } = catalog;
    if (snapshots.length > 0) {
      const { snapshot, revision } = planRestore(catalog, lastRevision(catalog));
      return { history, snapshot: snapshot.name, revision, highestRevision };
    }
    if (!hasJustBegun(catalog)) throw new Error(`the snapshots of history ${history} are missing from ${dir}`);
    warn(`history ${history} in ${dir} ended before its first snapshot, so its changes cannot be restored`);
  }
  if (highestRevision === FIRST_REVISION) return undefined;
  throw new Error(`${histories[0]!.dir} has changes but no snapshot; to start an empty cluster, use a new location`);
}

function lastRevision({ snapshots, segments, gaps }: Catalog): number {
  return Math.max(snapshots.at(-1)?.revision ?? 0, segments.at(-1)?.last ?? 0, gaps.at(-1)?.last ?? 0);
}

function hasJustBegun({ segments, foreign }: Catalog): boolean {
  const [first, last] = [segments[0], segments.at(-1)];
  if (foreign.length > 0) return false;
  return first === undefined || last === undefined || last.toMs - first.fromMs < FIRST_SNAPSHOT_MS;
}
