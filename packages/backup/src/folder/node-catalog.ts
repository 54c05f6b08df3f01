/** Lists a backup folder. It takes no lock: a running backup or a sync tool may be writing to the folder. */
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { hasCode, messageOf } from "@quorate/base";
import { BackupError } from "../errors.ts";
import { type Catalog, catalogOf, type Files } from "./catalog.ts";
import { decodeIdentity, IDENTITY_NAME, type Identity, openSegmentName, parseName, type Segment } from "./names.ts";
import { scanOpenSegment } from "./node-segment-file.ts";

/** `segments` are the finished ones; `open` has the sequence numbers of the others. */
export type Listing = Files & { readonly open: readonly number[] };

const MAX_LISTINGS = 5;

/** Reads only names, and the open segment. @throws BackupError */
export async function readCatalog(dir: string): Promise<Catalog> {
  return (await scanFolder(dir)).catalog;
}

/** Also reports damage in the open segment, of which the catalog has only the valid start. */
export async function scanFolder(dir: string): Promise<{ readonly catalog: Catalog; readonly damage: BackupError[] }> {
  const identity = await readIdentity(dir);
  if (identity === undefined) throw new BackupError("NotABackup", `${dir} is not a backup: it has no ${IDENTITY_NAME}`);
  for (let listings = 1; ; listings++) {
    try {
      const { open, ...files } = await listFiles(dir, identity);
      const segments: Segment[] = [...files.segments];
      const damage: BackupError[] = [];
      for (const sequence of open) {
        const name = openSegmentName(identity.history, sequence);
        const scan = await scanOpenSegment(join(dir, name));
        if (scan.last !== undefined)
          segments.push({ ...scan.last.extent, name, sequence, bytes: scan.last.end, isOpen: true });
        if (scan.damage !== undefined) damage.push(scan.damage);
      }
      return { catalog: catalogOf({ ...files, segments }), damage };
    } catch (error) {
      // A segment was finished meanwhile, or the retention removed a file.
      if (!hasCode(error, "ENOENT") || listings === MAX_LISTINGS) throw error;
    }
  }
}

/** Undefined if the folder has no backup yet. @throws BackupError */
export async function readIdentity(dir: string): Promise<Identity | undefined> {
  const path = join(dir, IDENTITY_NAME);
  const names = await readdir(dir).catch((error: unknown) => {
    throw new BackupError("NotABackup", `cannot read the folder ${dir}: ${messageOf(error)}`, error);
  });
  if (names.includes(IDENTITY_NAME)) return decodeIdentity(await readFile(path, "utf8"), path);
  if (names.some((name) => parseName(name, 0) !== undefined)) throw new BackupError("Missing", `${path} is missing`);
  return undefined;
}

/** Throws the system's errors. */
export async function listFiles(dir: string, identity: Identity): Promise<Listing> {
  const names = (await readdir(dir)).filter((name) => parseName(name, 0) !== undefined);
  const foreign = names.filter((name) => parseName(name, 0)?.history !== identity.history);
  const others = new Set(foreign);
  const files = await Promise.all(
    names.filter((name) => !others.has(name)).map(async (name) => parseName(name, (await stat(join(dir, name))).size)!),
  );
  const segments = files.flatMap((file) => (file.kind === "segment" ? file.segment : []));
  // A sync tool that deletes nothing keeps the open file of a segment that has been finished.
  const finished = new Set(segments.map(({ sequence }) => sequence));
  return {
    history: identity.history,
    clusterId: identity.clusterId,
    dir,
    foreign,
    segments,
    snapshots: files.flatMap((file) => (file.kind === "snapshot" ? file.snapshot : [])),
    gaps: files.flatMap((file) => (file.kind === "gap" ? file.gap : [])),
    open: files.flatMap((file) => (file.kind === "open" && !finished.has(file.sequence) ? file.sequence : [])),
  };
}
