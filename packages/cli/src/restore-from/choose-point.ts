/**
 * Chooses the snapshot and revision for --restore-from. No operator supervises this restore, so it fails if the newest
 * data cannot be restored, instead of falling back to older data. Does no I/O.
 */
import { type Catalog, describeCurrent, describeDoubt, planRestore } from "@quorate/backup";
import { chooseForRestore } from "@quorate/control";
import type { BackupPort } from "@quorate/server";

export type BackupPoint = NonNullable<Awaited<ReturnType<BackupPort["findLatest"]>>>;

/**
 * A new series of backup files has no snapshot at first, because saving a snapshot takes time. But if the series covers
 * this much time and still has no snapshot, the snapshot has probably been lost.
 */
const FIRST_SNAPSHOT_MS = 60 * 60_000;
/** A cluster in which nothing has been written has this revision. */
const FIRST_REVISION = 1;

/**
 * Returns the newest snapshot and revision to restore, or undefined if nothing has ever been saved.
 * @param histories the backup's series of files, newest first. Each restore of the cluster begins a new series.
 * @param name the value of --restore-history.
 * @throws if it is unclear which series is current, or if the newest revision cannot be restored.
 */
export function choosePoint(
  histories: readonly Catalog[],
  warn: (line: string) => void,
  name?: string,
): BackupPoint | undefined {
  const highestRevision = Math.max(FIRST_REVISION, ...histories.map(({ lastRevision }) => lastRevision));
  for (const catalog of candidatesOf(histories, name)) {
    const { dir, history, snapshots } = catalog;
    if (snapshots.length > 0) {
      const { snapshot, revision } = planRestore(catalog, catalog.lastRevision);
      if (catalog.isAnonymous === true)
        warn(`${dir} has lost its backup.json, so it is unknown which cluster wrote it`);
      return { history, snapshot: snapshot.name, revision, highestRevision };
    }
    if (!hasJustBegun(catalog)) throw new Error(`the snapshots of series ${history} are missing from ${dir}`);
    warn(`series ${history} in ${dir} has no snapshot, so its changes cannot be restored`);
  }
  if (highestRevision === FIRST_REVISION) return undefined;
  throw new Error(`${histories[0]!.dir} has changes but no snapshot; to start an empty cluster, use a new location`);
}

/**
 * Returns the chosen backup series and the earlier series that it continues. Empty series are included too, because
 * their files may have been lost.
 */
function candidatesOf(histories: readonly Catalog[], name: string | undefined): Catalog[] {
  const choice = chooseForRestore(histories, name);
  if (choice.kind === "chosen")
    return histories.filter((one) => one.lastRevision === 0 || choice.ancestry.includes(one));
  if (choice.kind === "doubt")
    throw new Error(describeDoubt(choice.current, "choose with --restore-history on all members"));
  const current = describeCurrent(choice.current) || "none";
  throw new Error(`--restore-history ${name} is not a current series: remove or correct it. The backup has ${current}`);
}

function hasJustBegun({ segments, foreign }: Catalog): boolean {
  const [first, last] = [segments[0], segments.at(-1)];
  if (foreign.length > 0) return false;
  return first === undefined || last === undefined || last.toMs - first.fromMs < FIRST_SNAPSHOT_MS;
}
