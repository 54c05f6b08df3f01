/** Reads every byte of a backup, and finds what can be restored in spite of any damage. */
import { join } from "node:path";
import { hasCode, messageOf } from "@quorate/base";
import { BackupError } from "../errors.ts";
import { type Catalog, catalogOf, describeSpan } from "./catalog.ts";
import type { Segment, Snapshot } from "./names.ts";
import { readCatalog, scanFolder } from "./node-catalog.ts";
import { type ReadBlock, readSegment } from "./node-segment-file.ts";
import { checkSnapshot } from "./node-snapshot-file.ts";

export type Verification = {
  /** Without the damaged snapshots, and with only the valid start of each damaged segment. */
  readonly catalog: Catalog;
  readonly problems: readonly string[];
};

export async function verifyBackup(
  dir: string,
  onProgress?: (doneBytes: number, totalBytes: number) => void,
): Promise<Verification> {
  const { catalog, damage } = await scanFolder(dir);
  const problems = damage.map(({ message }) => message);
  const total = [...catalog.snapshots, ...catalog.segments].reduce((sum, { bytes }) => sum + bytes, 0);
  let done = 0;
  const advance = (bytes: number): void => {
    done += bytes;
    onProgress?.(done, total);
  };
  let isStale = false;
  const note = (name: string, error: unknown): void => {
    if (hasCode(error, "Missing")) isStale = true;
    else if (error instanceof BackupError) problems.push(error.message);
    else problems.push(`${join(dir, name)} cannot be read: ${messageOf(error)}`);
  };
  const snapshots: Snapshot[] = [];
  for (const snapshot of catalog.snapshots) {
    try {
      await checkSnapshot(dir, snapshot, advance);
      snapshots.push(snapshot);
    } catch (error) {
      note(snapshot.name, error);
    }
  }
  const segments: Segment[] = [];
  for (const segment of catalog.segments) {
    let last: ReadBlock | undefined;
    try {
      for await (const read of readSegment(dir, segment)) {
        advance(read.end - (last?.end ?? 0));
        last = read;
      }
    } catch (error) {
      note(segment.name, error);
    }
    if (last !== undefined) segments.push({ ...segment, ...last.extent, bytes: last.end });
  }
  // The retention of a running backup may have removed files meanwhile. That is a problem only if the rest needs them.
  const listed = isStale ? await readCatalog(dir) : catalog;
  const kept = snapshots.filter(({ name }) => listed.snapshots.some((one) => one.name === name));
  problems.push(...listed.missing.map((span) => `${dir} lacks the file with ${describeSpan(span)}`));
  if (listed.snapshots.length === 0) problems.push(`${dir} has no snapshot, so nothing can be restored`);
  return { catalog: catalogOf({ ...catalog, snapshots: kept, segments }), problems };
}
