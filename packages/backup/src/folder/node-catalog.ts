/** Lists the backup files in one folder. It takes no lock, so a running backup or a sync tool may be writing there. */
import { hasCode } from "@quorate/base";
import { BackupError } from "../errors.ts";
import { readText } from "../store/node-open-store.ts";
import type { Store } from "../store/store.ts";
import { type Access, type Catalog, catalogOf, type Files } from "./catalog.ts";
import {
  decodeIdentity,
  IDENTITY_NAME,
  type Identity,
  isEncrypted,
  objectOf,
  parseName,
  type Segment,
} from "./names.ts";
import { scanOpenSegment } from "./node-segment-file.ts";
import { summaryName } from "./summary.ts";

export type OpenFile = { readonly name: string; readonly sequence: number; readonly bytes: number };

/** A folder's files. Unfinished log segments are listed separately in `open`, because their names lack revisions. */
export type Listing = Files & { readonly open: readonly OpenFile[] };

/** `damage` lists the errors in unfinished log segments. `catalog` includes only the blocks before the damage. */
export type Scan = { readonly catalog: Catalog; readonly damage: readonly BackupError[] };

const MAX_LISTINGS = 5;

/**
 * Builds the catalog from the file names and the open segment. Returns undefined if the folder has no backup yet.
 * @throws BackupError
 */
export async function scanFolder(access: Access): Promise<Scan | undefined> {
  const identity = await readIdentity(access.store);
  if (identity === undefined) return undefined;
  for (let listings = 1; ; listings++) {
    try {
      const { open, ...files } = await listFiles(access, identity);
      const segments: Segment[] = [...files.segments];
      const damage: BackupError[] = [];
      for (const { name, sequence, bytes } of open) {
        const scan = await scanOpenSegment(access.store, name, bytes);
        if (scan.last !== undefined)
          segments.push({ ...scan.last.extent, name, sequence, bytes: scan.last.end, isOpen: true });
        if (scan.damage !== undefined) damage.push(scan.damage);
      }
      return { catalog: catalogOf({ ...files, segments }), damage };
    } catch (error) {
      // List again if a file has vanished, because a segment was finished or the retention deleted the file.
      if (!hasCode(error, "ENOENT") || listings === MAX_LISTINGS) throw error;
    }
  }
}

/**
 * Reads or reconstructs `backup.json`. Returns undefined if the folder has no backup yet.
 * @throws BackupError
 */
export async function readIdentity(store: Store): Promise<Identity | undefined> {
  const path = store.pathOf(IDENTITY_NAME);
  const names = [...(await store.list()).keys()];
  const text = names.includes(IDENTITY_NAME) ? await readText(store, IDENTITY_NAME) : undefined;
  return text === undefined ? recoverIdentity(store, names) : decodeIdentity(text, path);
}

/**
 * Reconstructs a missing `backup.json`, which a bucket's lifecycle rule may have deleted. The summary file beside a
 * snapshot has a copy of its fields. Without a summary, the file names give enough information for a restore.
 */
async function recoverIdentity(store: Store, names: readonly string[]): Promise<Identity | undefined> {
  const files = names.flatMap((name) => parseName(name, 0) ?? []);
  const withSnapshot = files.filter((file) => file.kind === "snapshot");
  const [history, other] = new Set((withSnapshot.length > 0 ? withSnapshot : files).map((file) => file.history));
  if (history === undefined) return undefined;
  if (other !== undefined) {
    const advice = `move the files of either ${history} or ${other} out of the folder`;
    throw new BackupError("Missing", `${store.pathOf(IDENTITY_NAME)} is missing, and two backups are mixed: ${advice}`);
  }
  const snapshots = withSnapshot.map(({ snapshot }) => snapshot).sort((a, b) => b.timeMs - a.timeMs);
  const summary = snapshots.map(({ name }) => summaryName(name)).find((name) => names.includes(name));
  const copy = (summary && (await readText(store, summary))) ?? "";
  if (summary !== undefined && objectOf(copy)["history"] === history)
    return decodeIdentity(copy, store.pathOf(summary));
  return { history, clusterId: 0n, recipients: snapshots.some(isEncrypted) ? [] : undefined, isAnonymous: true };
}

/** Lists the backup's files, grouped by kind. Errors of the store are not converted to `BackupError`. */
export async function listFiles(access: Access, identity: Identity): Promise<Listing> {
  const sizes = await access.store.list(isBackupFile);
  const all = [...sizes].flatMap(([name, bytes]) => {
    const file = parseName(name, bytes);
    return file === undefined ? [] : { ...file, name, bytes };
  });
  const files = all.filter(({ history }) => history === identity.history);
  const segments = files.flatMap((file) => (file.kind === "segment" ? file.segment : []));
  // A segment's file is renamed when it is finished. A copy of the folder that a sync tool keeps may have the file
  // under both names, so ignore the `.open` file of a finished segment.
  const finished = new Set(segments.map(({ sequence }) => sequence));
  return {
    ...identity,
    dir: access.store.location,
    access,
    foreign: all.filter(({ history }) => history !== identity.history).map(({ name }) => name),
    segments,
    snapshots: files.flatMap((file) => (file.kind === "snapshot" ? file.snapshot : [])),
    gaps: files.flatMap((file) => (file.kind === "gap" ? file.gap : [])),
    open: files.flatMap((file) => (file.kind === "open" && !finished.has(file.sequence) ? file : [])),
  };
}

function isBackupFile(name: string): boolean {
  return parseName(name, 0) !== undefined;
}
