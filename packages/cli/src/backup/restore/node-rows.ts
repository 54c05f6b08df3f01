/** Reads a backup as backend rows: first the rows of the snapshot, then one row for each later event. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { type BucketName, bytesFromLatin1 } from "@quorate/base";
import { decodeRevision, isTombstone, type Revision } from "@quorate/mvcc";
import { decodeKeyValue, type KeyValue, newKeyValue } from "@quorate/proto";
import { BboltError, BboltImage, checkKeyRow, openFileSource, type Pair } from "@quorate/storage";
import { Failure } from "../../ctl/failure.ts";
import type { Source } from "./node-source.ts";

/** After this many bytes, the reader shows progress and yields, so that connections can answer keepalive pings. */
const TURN_BYTES = 4 * 1024 * 1024;

/** A row of the backend's key bucket. Its byte arrays are valid only during the call of `visit`. */
export type Row = {
  readonly revision: Revision;
  readonly isDelete: boolean;
  readonly kv: KeyValue;
  /** The encoded row as the snapshot stores it. Undefined if the row comes from a change after the snapshot. */
  readonly stored: Uint8Array | undefined;
  /** For a put after the snapshot, the granted TTL of the key's lease, if the backup saved it. */
  readonly ttl: number | undefined;
};

/** `pace` is awaited every few megabytes. */
export type RowVisitor = { readonly visit: (row: Row) => void; readonly pace?: () => Promise<void> | undefined };

export function* bucketRows(file: string, bucket: BucketName): Generator<Pair, void> {
  const source = openFileSource(file);
  try {
    for (const pair of new BboltImage(source).bucket(bytesFromLatin1(bucket))?.pairs() ?? []) {
      if (bucket === "key") checkKeyRow(pair);
      yield pair;
    }
  } catch (error) {
    throw error instanceof BboltError ? new Failure(`${file} is damaged: ${error.message}`) : error;
  } finally {
    source.close();
  }
}

export async function visitSnapshot(source: Source, { visit, pace }: RowVisitor): Promise<void> {
  let [done, reported] = [0, 0];
  for (const { key, value: stored } of bucketRows(source.snapshotFile, "key")) {
    const kv = decodeKeyValue(stored);
    visit({ revision: decodeRevision(key), isDelete: isTombstone(key), kv, stored, ttl: undefined });
    done += key.length + stored.length;
    if (done - reported < TURN_BYTES) continue;
    reported = done;
    source.report("reading the snapshot", done, source.plan.snapshot.bytes);
    await Promise.all([pace?.(), nextTurn()]);
  }
}

export async function visitChanges(source: Source, { visit, pace }: RowVisitor): Promise<void> {
  for await (const block of source.changes()) {
    for (const { revision: main, events } of block)
      for (const [sub, event] of events.entries()) {
        const isDelete = event.type === "delete";
        const kv = isDelete ? newKeyValue({ key: event.key }) : event.kv;
        visit({ revision: { main, sub }, isDelete, kv, stored: undefined, ttl: isDelete ? undefined : event.ttl });
      }
    await pace?.();
  }
}
