/** mvcc's rows in the `meta` bucket, as in etcd. Their values are revisions of 17 bytes. */
import { type Backend, type BackendReader, EMPTY_BYTES } from "@quorate/base";
import { decodeRevision, encodeRevision } from "./revision.ts";

const ascii = (text: string): Uint8Array => Uint8Array.from(text, (c) => c.charCodeAt(0));

/** The last compaction that was asked for. */
export const META_SCHEDULED_COMPACT: Uint8Array = ascii("scheduledCompactRev");
/** The last compaction whose rows are all removed. */
export const META_FINISHED_COMPACT: Uint8Array = ascii("finishedCompactRev");

/** Reads the revision of the scheduled or the finished compaction. Returns -1 if there has been no compaction. */
export function readCompaction(backend: BackendReader, key: Uint8Array): number {
  const value = backend.get("meta", key);
  return value === undefined ? -1 : decodeRevision(value).main;
}

/**
 * Raises the revision to `main`, and marks all earlier revisions as compacted. It takes effect when a store is next
 * opened on the backend. As in etcd, the new revision is stored as an empty row. That row decodes as a put of the empty
 * key, which is harmless because no request can access that key.
 */
export function raiseRevision(backend: Backend, main: number): void {
  const revision = encodeRevision({ main, sub: 0 });
  backend.put("key", revision, EMPTY_BYTES);
  backend.put("meta", META_SCHEDULED_COMPACT, revision);
}
