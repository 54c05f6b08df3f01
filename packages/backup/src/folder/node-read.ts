/** Reads the change log for a restore: the changes of a plan, and the revision of a time. */
import { BackupError } from "../errors.ts";
import type { Change } from "./block.ts";
import { type Catalog, describeSpan, type RestorePlan } from "./catalog.ts";
import { readSegment } from "./node-segment-file.ts";
import { type RevisionAtTime, segmentsAround, TimeBounds } from "./time.ts";

/**
 * Yields exactly the revisions after the plan's snapshot up to its revision, a few megabytes at a time. `onProgress`
 * gets the number of bytes of each block. @throws BackupError `Damaged` or `Missing`
 */
export async function* readChanges(
  { dir, snapshot, segments, revision }: RestorePlan,
  onProgress?: (bytes: number) => void,
): AsyncGenerator<Change[], void> {
  let position = snapshot.revision;
  for (const segment of segments) {
    if (segment.after > position) break;
    let start = 0;
    for await (const { block, end } of readSegment(dir, segment)) {
      onProgress?.(end - start);
      start = end;
      const changes = block.changes.filter((change) => position < change.revision && change.revision <= revision);
      position += changes.length;
      if (changes.length > 0) yield changes;
      if (position === revision) return;
    }
  }
  if (position < revision)
    throw new BackupError("Missing", `${dir} lacks a file with ${describeSpan({ after: position, last: revision })}`);
}

/** @throws BackupError `UnknownTime`, `Damaged` or `Missing` */
export async function revisionAt(catalog: Catalog, timeMs: number): Promise<RevisionAtTime> {
  const bounds = new TimeBounds(timeMs);
  for (const segment of segmentsAround(catalog, timeMs))
    for await (const { block } of readSegment(catalog.dir, segment)) bounds.add(block);
  return bounds.result();
}
