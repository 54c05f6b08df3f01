/**
 * Dumps the state machine's rows from a backend, for comparison. It omits what may differ between members that agree:
 * the backend's commit position (`consistent_index`, `term`), the progress of a compaction (`finishedCompactRev`), and
 * the rows that a scheduled compaction will remove.
 */
import {
  type BackendReader,
  BUCKETS,
  type BucketName,
  bytesFromLatin1,
  EMPTY_BYTES,
  latin1FromBytes,
} from "@quorate/base";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";

export type Row = readonly [key: Uint8Array, value: Uint8Array];

export type Rows = Readonly<Record<BucketName, readonly Row[]>>;

/** Rows of bucket `meta` that may differ. */
const OWN_ROWS: ReadonlySet<string> = new Set(["consistent_index", "term", "finishedCompactRev"]);
const SCHEDULED_COMPACTION = bytesFromLatin1("scheduledCompactRev");

/** The returned byte arrays are shared with the backend. */
export function dumpOf(reader: BackendReader): Rows {
  const rows = Object.fromEntries(BUCKETS.map((bucket) => [bucket, rowsOf(reader, bucket)])) as Record<
    BucketName,
    Row[]
  >;
  rows.meta = rows.meta.filter(([key]) => !OWN_ROWS.has(latin1FromBytes(key)));
  const compacted = reader.get("meta", SCHEDULED_COMPACTION);
  if (compacted !== undefined) rows.key = compactedRows(rows.key, decodeRevision(compacted).main);
  return rows;
}

function rowsOf(reader: BackendReader, bucket: BucketName): Row[] {
  const rows: Row[] = [];
  reader.range(bucket, EMPTY_BYTES, undefined, (key, value) => {
    rows.push([key, value]);
    return true;
  });
  return rows;
}

/**
 * The rows left after a compaction has finished: the later ones, and each key's last row up to it, unless that is a
 * tombstone from before it.
 */
function compactedRows(rows: readonly Row[], compactRev: number): Row[] {
  const last = new Map<string, Row>();
  for (const row of rows) {
    if (decodeRevision(row[0]).main > compactRev) break;
    last.set(latin1FromBytes(decodeKeyValue(row[1]).key), row);
  }
  return rows.filter((row) => {
    const { main } = decodeRevision(row[0]);
    if (main > compactRev) return true;
    if (last.get(latin1FromBytes(decodeKeyValue(row[1]).key)) !== row) return false;
    return !isTombstone(row[0]) || main === compactRev;
  });
}
