/** Shorthands for tests that write to a store and watch it. Keys and values are latin1 strings. */
import { type BucketName, bytesFromLatin1, MemoryBackend } from "@quorate/base";
import type { ScanStep } from "../integrity/store-scan.ts";
import { keyRange } from "../key-range.ts";
import { openStore } from "../restore.ts";
import type { Store } from "../store.ts";
import type { WatchCreate, WatchReply, WatchStream } from "../watch/watch-stream.ts";
import { WatchableStore } from "../watch/watchable-store.ts";

/** Counts the rows that are read from the bucket `key`. */
export class CountingBackend extends MemoryBackend {
  rowsRead = 0;

  override get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    if (bucket === "key") this.rowsRead++;
    return super.get(bucket, key);
  }

  override range(...[bucket, from, to, visit]: Parameters<MemoryBackend["range"]>): void {
    super.range(bucket, from, to, (key, value) => {
      if (bucket === "key") this.rowsRead++;
      return visit(key, value);
    });
  }
}

/** Runs the store's scan to its end, if one is due at this time. */
export function scanAll(store: Store, nowMs: number): ScanStep {
  return store.scan.step(Number.POSITIVE_INFINITY, nowMs);
}

/** Puts a key in its own transaction, and returns the store's revision. */
export function putKey(store: Store, key: string, value: string, lease = 0n): number {
  const txn = store.write();
  txn.put({ key: bytesFromLatin1(key), value: bytesFromLatin1(value), lease });
  return txn.end();
}

/** Deletes a key or a range in its own transaction, and returns the store's revision. */
export function deleteKeys(store: Store, key: string, end?: string): number {
  const txn = store.write();
  txn.deleteRange(keyRange(bytesFromLatin1(key), end === undefined ? undefined : bytesFromLatin1(end)));
  return txn.end();
}

export function newWatchable(): WatchableStore {
  return new WatchableStore(openStore(new MemoryBackend()));
}

/** A request to watch a key or a range, with default options. */
export function watchOn(key: string, end?: string): WatchCreate {
  return {
    key: bytesFromLatin1(key),
    rangeEnd: end === undefined ? undefined : bytesFromLatin1(end),
    startRevision: 0,
    watchId: 0,
    noPut: false,
    noDelete: false,
    prevKv: false,
    fragment: false,
    progressNotify: false,
  };
}

export function takeAll(stream: WatchStream): WatchReply[] {
  const replies: WatchReply[] = [];
  for (let reply = stream.take(); reply !== undefined; reply = stream.take()) replies.push(reply);
  return replies;
}
