/** Finds where an earlier backup process left the change log, and finishes the segment file that it was writing. */
import { copyFile } from "node:fs/promises";
import { BackupError } from "../errors.ts";
import { NO_FINGERPRINT } from "../folder/block.ts";
import type { Catalog } from "../folder/catalog.ts";
import { type Segment, segmentName } from "../folder/names.ts";
import type { Listing } from "../folder/node-catalog.ts";
import { readSegment, scanOpenSegment } from "../folder/node-segment-file.ts";
import { FileSink } from "./node-segment-sinks.ts";

/**
 * The end of the change log. `revision` is the last revision that was saved or recorded as a gap. `fingerprint` is the
 * checksum of that revision's events.
 */
export type LogEnd = { readonly revision: number; readonly fingerprint: number };

export type Recovered = {
  /** The end of the log, or undefined if the backup has no files yet. */
  readonly end: LogEnd | undefined;
  /** When the previous backup process was last up to date with the cluster, according to the change log. */
  readonly markMs?: number | undefined;
  /** The name of the last segment, if it is damaged. */
  readonly damaged?: string;
};

type Report = (message: string) => void;

/**
 * Finishes the log segments (`.open` files) that an earlier backup process was still writing.
 *
 * A bucket needs no such step, because each block is uploaded as a complete object. If an `.open` file was copied into
 * a bucket, it is ignored, and its changes are saved again.
 */
export async function finishOpenSegments({ access: { store }, history, open }: Listing, report: Report): Promise<void> {
  if (store.kind === "bucket") return;
  const sink = new FileSink(store);
  for (const { name, sequence, bytes } of open) {
    const { last, damage } = await scanOpenSegment(store, name, bytes);
    if (damage !== undefined) {
      await copyFile(store.pathOf(name), store.pathOf(`${name}.damaged`));
      report(`Warning: ${damage.message}; continuing before the damage, and keeping a copy`);
    }
    const segment: Segment | undefined = last && { ...last.extent, name, sequence, bytes: last.end, isOpen: true };
    if (segment === undefined) await store.remove(name);
    else await sink.finish(segment, segmentName(history, sequence, segment));
  }
  if (open.length > 0) await sink.close();
}

export async function findLogEnd(catalog: Catalog, report: Report): Promise<Recovered> {
  const { access, segments, lastRevision: revision } = catalog;
  const segment = segments.at(-1);
  if (segment === undefined) return { end: revision > 0 ? { revision, fingerprint: NO_FINGERPRINT } : undefined };
  let fingerprint = NO_FINGERPRINT;
  let markMs: number | undefined;
  try {
    for await (const { block } of readSegment(access, segment)) {
      if (revision === segment.last) fingerprint = block.fingerprint;
      markMs = block.marks.at(-1)?.sentMs ?? markMs;
    }
    return { end: { revision, fingerprint }, markMs };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    report(`Warning: ${error.message}`);
    return { end: { revision, fingerprint: NO_FINGERPRINT }, markMs, damaged: segment.name };
  }
}
