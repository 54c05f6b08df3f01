/** Names of mvcc's rows in the `meta` bucket, as in etcd. Their values are revisions of 17 bytes. */
import type { BackendReader } from "@quorate/base";
import { decodeRevision } from "./revision.ts";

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
