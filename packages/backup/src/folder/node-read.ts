/** Reads the change log for a restore: yields the changes to replay, and finds the revision at a given time. */
import { BackupError } from "../errors.ts";
import type { Change } from "./block.ts";
import { type Catalog, describeSpan, needsIdentity, type RestorePlan } from "./catalog.ts";
import { findSegments } from "./node-segment-file.ts";
import { type RevisionAtTime, segmentsAround, TimeBounds } from "./time.ts";

/**
 * Yields the changes after the plan's snapshot, up to and including `revision`, a few megabytes at a time. `onProgress`
 * is called with the size in bytes of each block that is read.
 * @throws BackupError `Damaged`, `Missing` or `BadKey`
 */
export async function* readChanges(
  { dir, access, snapshot, segments, revision }: RestorePlan,
  onProgress?: (bytes: number) => void,
): AsyncGenerator<Change[], void> {
  let position = snapshot.revision;
  for await (const { segment, blocks } of findSegments(access, segments)) {
    if (segment.after > position) break;
    let start = 0;
    for await (const { block, end } of blocks) {
      onProgress?.(end - start);
      start = end;
      if (block.changes[0]?.events.length === 0) throw needsIdentity(dir);
      const changes = block.changes.filter((change) => position < change.revision && change.revision <= revision);
      position += changes.length;
      if (changes.length > 0) yield changes;
      if (position === revision) return;
    }
  }
  if (position < revision)
    throw new BackupError("Missing", `${dir} lacks a file with ${describeSpan({ after: position, last: revision })}`);
}

/**
 * Finds the revision that was current at `timeMs`. It needs no key, because times are not encrypted.
 * @throws BackupError `UnknownTime`, `Damaged` or `Missing`
 */
export async function revisionAt(catalog: Catalog, timeMs: number): Promise<RevisionAtTime> {
  const bounds = new TimeBounds(timeMs);
  for await (const { blocks } of findSegments({ store: catalog.access.store }, segmentsAround(catalog, timeMs)))
    for await (const { block } of blocks) bounds.add(block);
  return bounds.result();
}
