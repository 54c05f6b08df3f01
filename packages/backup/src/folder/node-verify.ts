/** Reads every byte of one series of backup files, and finds what can be restored in spite of any damage. */
import { hasCode, messageOf } from "@quorate/base";
import { BackupError } from "../errors.ts";
import { type Catalog, catalogOf, describeSpan } from "./catalog.ts";
import type { Segment, Snapshot } from "./names.ts";
import { scanFolder } from "./node-catalog.ts";
import { chooseHistory, openAccess, type ReadOptions, scanHistories } from "./node-histories.ts";
import { findSegments, type ReadBlock } from "./node-segment-file.ts";
import { checkSnapshot } from "./node-snapshot-file.ts";

export type VerifyOptions = ReadOptions & {
  /** The name of the series of backup files to verify. Default: the newest. */
  readonly history?: string | undefined;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
};

export type Verification = {
  /** The catalog of the intact data. It omits damaged snapshots, and ends each damaged segment before the damage. */
  readonly catalog: Catalog;
  readonly problems: readonly string[];
  /** The catalogs of all series of backup files at the location, newest first. */
  readonly histories: readonly Catalog[];
};

type Reading = { readonly advance: (bytes: number) => void; readonly note: (name: string, error: unknown) => void };

/**
 * Verifies every file of one backup series. Without an identity file, only the checksums of encrypted files are
 * verified.
 * @throws BackupError `NotABackup` or `BadKey`
 */
export async function verifyBackup(location: string, options: VerifyOptions = {}): Promise<Verification> {
  const scans = await scanHistories(await openAccess(location, options));
  const histories = scans.map((scan) => scan.catalog);
  const catalog = chooseHistory(location, histories, options.history);
  const { dir, access } = catalog;
  const problems = scans[histories.indexOf(catalog)]!.damage.map(({ message }) => message);
  const total = [...catalog.snapshots, ...catalog.segments].reduce((sum, { bytes }) => sum + bytes, 0);
  let [done, isStale] = [0, false];
  const reading: Reading = {
    advance(bytes) {
      done += bytes;
      options.onProgress?.(done, total);
    },
    note(name, error) {
      if (hasCode(error, "BadKey")) throw error;
      if (hasCode(error, "Missing")) isStale = true;
      else if (error instanceof BackupError || access.store.kind === "bucket") problems.push(messageOf(error));
      else problems.push(`${access.store.pathOf(name)} cannot be read: ${messageOf(error)}`);
    },
  };
  const snapshots = await intactSnapshots(catalog, reading);
  const segments = await intactSegments(catalog, reading);
  // A running backup may have deleted expired files meanwhile. List again, and report only files that are still needed.
  const listed = isStale ? (await scanFolder(access))?.catalog : catalog;
  const kept = snapshots.filter(({ name }) => listed?.snapshots.some((one) => one.name === name));
  problems.push(...(listed?.missing ?? []).map((span) => `${dir} lacks the file with ${describeSpan(span)}`));
  if (!listed?.snapshots.length) problems.push(`${dir} has no snapshot, so nothing can be restored`);
  return { catalog: catalogOf({ ...catalog, snapshots: kept, segments }), problems, histories };
}

async function intactSnapshots({ access, snapshots }: Catalog, { advance, note }: Reading): Promise<Snapshot[]> {
  const intact: Snapshot[] = [];
  for (const snapshot of snapshots) {
    try {
      await checkSnapshot(access, snapshot, advance);
      intact.push(snapshot);
    } catch (error) {
      note(snapshot.name, error);
    }
  }
  return intact;
}

async function intactSegments({ access, segments }: Catalog, { advance, note }: Reading): Promise<Segment[]> {
  const intact: Segment[] = [];
  for await (const { segment, blocks } of findSegments(access, segments)) {
    let last: ReadBlock | undefined;
    try {
      for await (const read of blocks) {
        advance(read.end - (last?.end ?? 0));
        last = read;
      }
    } catch (error) {
      note(segment.name, error);
    }
    if (last !== undefined) intact.push({ ...segment, ...last.extent, bytes: last.end });
  }
  return intact;
}
