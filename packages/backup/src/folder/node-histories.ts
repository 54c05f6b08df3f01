/**
 * Finds the histories at a backup location. A history is a series of snapshots and changes from one cluster. The first
 * history is stored in the location itself, and each later history in a numbered subfolder.
 */
import { hasCode, messageOf } from "@quorate/base";
import { readIdentityFile } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import { openStore } from "../store/node-open-store.ts";
import type { Store } from "../store/store.ts";
import type { Access, Catalog } from "./catalog.ts";
import { historyFolderName, IDENTITY_NAME, parseHistoryFolder } from "./names.ts";
import { type Scan, scanFolder } from "./node-catalog.ts";

export type ReadOptions = {
  /** A file of age identities, for an encrypted backup. */
  readonly identityFile?: string | undefined;
};

/** The folder for one series of backup files. Number 1 is the backup location itself; the others are subfolders. */
export type HistoryFolder = { readonly number: number; readonly store: Store };

export function historyFolder(root: Store, number: number): HistoryFolder {
  return { number, store: number === 1 ? root : root.child(historyFolderName(number)) };
}

/** Lists the history folders, newest first. The last entry is always the location itself. */
export async function historyFolders(root: Store): Promise<HistoryFolder[]> {
  const names = await root.list().catch((error: unknown) => {
    if (root.kind === "bucket") throw error;
    throw new BackupError("NotABackup", `cannot read the folder ${root.location}: ${messageOf(error)}`, error);
  });
  const numbers = [1, ...[...names.keys()].flatMap((name) => parseHistoryFolder(name) ?? [])];
  return numbers.sort((a, b) => b - a).map((number) => historyFolder(root, number));
}

/**
 * Reads the catalog of each history, newest first. If a history is unreadable but a newer history can be restored, the
 * unreadable history is skipped. Otherwise this function throws.
 * @param known A catalog that the caller already has. Its folder is not listed again.
 */
export async function scanHistories(
  { store: root, decrypt }: Access,
  known?: Catalog,
): Promise<(Scan & HistoryFolder)[]> {
  const scans: (Scan & HistoryFolder)[] = [];
  for (const { number, store } of await historyFolders(root)) {
    try {
      const scan =
        known?.dir === store.location ? { catalog: known, damage: [] } : await scanFolder({ store, decrypt });
      if (scan !== undefined) scans.push({ ...scan, number, store });
    } catch (error) {
      // A running backup may have deleted an expired folder after the listing above. Skip such a folder.
      if (hasCode(error, "ENOENT") && !(await historyFolders(root)).some((one) => one.number === number)) continue;
      if (!(error instanceof BackupError && scans.some(({ catalog }) => catalog.ranges.length > 0))) throw error;
    }
  }
  return scans;
}

/**
 * @throws BackupError `NotABackup` or `BadKey`
 */
export async function openAccess(location: string, { identityFile }: ReadOptions): Promise<Access> {
  const decrypt = identityFile === undefined ? undefined : await readIdentityFile(identityFile);
  return { store: await openStore(location), decrypt };
}

/**
 * Returns the catalog of each history at the location, newest first. The list is empty if the location has no backup.
 * @throws if the location cannot be read.
 */
export async function openBackups(location: string, options: ReadOptions = {}): Promise<Catalog[]> {
  return (await scanHistories(await openAccess(location, options))).map(({ catalog }) => catalog);
}

/**
 * Returns the history (series of backup files) with this name, or the newest history if no name is given.
 * @throws BackupError `NotABackup`
 */
export function chooseHistory(location: string, histories: readonly Catalog[], name?: string): Catalog {
  if (histories.length === 0)
    throw new BackupError("NotABackup", `${location} is not a backup: it has no ${IDENTITY_NAME}`);
  const found = histories.find(({ history }) => name === undefined || history === name);
  if (found !== undefined) return found;
  const names = histories.map(({ history }) => history).join(", ");
  throw new BackupError("NotABackup", `${location} has no series ${JSON.stringify(name)}; it has ${names}`);
}
