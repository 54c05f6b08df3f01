/**
 * Defines how empty members ask the process of `backup run` whether its backup holds data. They do so if --restore-from
 * is that process's URL, because they cannot read the backup themselves, as when it is on another pod's volume.
 *
 * Members start an empty cluster only after an explicit no. Silence must make them wait, because the event that has
 * destroyed their volumes may have stopped the backup's process too. The response contains none of the saved data.
 */
import type { SavedHistory } from "../backup/lineage.ts";
import { fieldsOf } from "../repair/json-fields.ts";

export const HAS_DATA_PATH = "/has-data";

/** A cluster in which nothing has been written has this revision. */
const FIRST_REVISION = 1;

/** Returns true if this value of --restore-from is the URL of a backup's process. */
export function isBackupProcess(location: string): boolean {
  return /^http:\/\/[^/@?#]+\/?$/i.test(location);
}

/**
 * Returns the response of the backup's process. A snapshot counts as data even at the first revision, because it may
 * have users.
 * @param histories The backup's series, newest first.
 * @param takeOver The flag --take-over. It gives up the data until the next cluster has begun its own series.
 */
export function formatHasData(histories: readonly SavedHistory[], takeOver: string | undefined): string {
  const series = histories[0]?.history;
  const hasData = histories.some((one) => one.firstRevision !== undefined || one.lastRevision > FIRST_REVISION);
  return `${JSON.stringify({ mayStartEmpty: !hasData || takeOver === series, series })}\n`;
}

/** Returns why the response forbids an empty cluster, or undefined if it allows one. */
export function whyNotEmpty(status: number, body: string): string | undefined {
  const { mayStartEmpty, series } = fieldsOf(body);
  if (status !== 200 || typeof mayStartEmpty !== "boolean")
    return `its process has responded with ${status}: ${body.trim().slice(0, 300)}`;
  if (mayStartEmpty) return undefined;
  return (
    `it holds data, which this member cannot read. Restore it: see "Restore from the backup's volume" in ` +
    `docs/guides/kubernetes.md. To start empty instead, run the backup with --take-over ${String(series)} ` +
    "(in the chart, backup.takeOver), which deletes that data after the retention"
  );
}
