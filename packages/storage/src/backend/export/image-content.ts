/**
 * Scans all rows of a backend, to plan its bbolt image, to write that image, or to hash the rows. Each scan is a
 * generator, so that its caller can do other work in between. The rows must not change until the scan ends. All buckets
 * are included, even empty ones, in name order as in etcd.
 */
import { type BackendReader, BUCKETS, type BucketName, bytesFromLatin1, crc32c, EMPTY_BYTES } from "@quorate/base";
import { type ImagePlan, ImagePlanner } from "../../bbolt/plan.ts";
import type { BucketPairs, Pair } from "../../bbolt/writer.ts";

/** Rows are read in batches of at most about this many rows and bytes, so a batch takes about 0.3 ms. */
export const FETCH_ROWS = 128;
export const FETCH_BYTES: number = 256 * 1024;

/** Reads all rows of a backend, as of one commit. */
export type AllRows = {
  /** The rows of a bucket, some at a time. */
  readonly fetches: (bucket: BucketName) => Iterable<readonly Pair[]>;
  /** Calls `tell` with the key length and value length of each row in the bucket. Yields periodically. */
  readonly sizes: (bucket: BucketName, tell: TellSizes) => Iterable<void>;
};
export type TellSizes = (keyBytes: number, valueBytes: number) => void;

/** The first pass of an export: computes the page layout of the bbolt image. Yields periodically. */
export function* planContent(all: AllRows): Generator<void, ImagePlan, void> {
  const planner = new ImagePlanner();
  const add: TellSizes = (keyBytes, valueBytes) => planner.add(keyBytes, valueBytes);
  for (const bucket of BUCKETS) {
    planner.startBucket(bucket.length);
    yield* all.sizes(bucket, add);
  }
  return planner.finish();
}

/** The second pass of an export: yields each bucket with its rows, as input for `encodeImage`. */
export function* contentOf(all: AllRows): Generator<BucketPairs, void, void> {
  for (const bucket of BUCKETS) yield { name: bytesFromLatin1(bucket), pairs: rowsOf(all, bucket) };
}

/** True for a row that a hash leaves out. */
export type HashIgnores = (bucket: BucketName, key: Uint8Array) => boolean;

/** Rows of bucket `meta` that may differ between members whose content is the same. etcd's list. */
const PRIVATE_META: ReadonlySet<string> = new Set(["consistent_index", "term", "storageVersion"]);

/** Returns true for the rows that etcd's Maintenance.Hash leaves out. */
export function ignorePrivateMeta(bucket: BucketName, key: Uint8Array): boolean {
  return bucket === "meta" && PRIVATE_META.has(String.fromCharCode(...key.subarray(0, 32)));
}

/** Computes etcd's Maintenance.Hash: a CRC-32C of each bucket's name, keys and values. Yields periodically. */
export function* hashContent(all: AllRows, ignores: HashIgnores = ignorePrivateMeta): Generator<void, number, void> {
  let sum = 0;
  for (const bucket of BUCKETS) {
    sum = crc32c(bytesFromLatin1(bucket), sum);
    for (const rows of all.fetches(bucket)) {
      for (const { key, value } of rows) if (!ignores(bucket, key)) sum = crc32c(value, crc32c(key, sum));
      yield;
    }
  }
  return sum;
}

function* rowsOf(all: AllRows, bucket: BucketName): Generator<Pair, void, void> {
  for (const rows of all.fetches(bucket)) yield* rows;
}

/** Adapts a `BackendReader` to the `AllRows` interface. */
export function allRowsOf(reader: BackendReader): AllRows {
  return {
    fetches: (bucket) => fetches(reader, bucket),
    *sizes(bucket, tell) {
      for (const rows of fetches(reader, bucket)) {
        for (const { key, value } of rows) tell(key.length, value.length);
        yield;
      }
    },
  };
}

/** Yields a bucket's rows in batches. `range` cannot be paused, so each batch starts a new range after the last key. */
function* fetches(reader: BackendReader, bucket: BucketName): Generator<readonly Pair[], void, void> {
  let from: Uint8Array = EMPTY_BYTES;
  for (;;) {
    const rows: Pair[] = [];
    let bytes = 0;
    reader.range(bucket, from, undefined, (key, value) => {
      rows.push({ key, value });
      bytes += value.length;
      return rows.length < FETCH_ROWS && bytes < FETCH_BYTES;
    });
    const last = rows.at(-1);
    if (last === undefined) return;
    yield rows;
    from = successor(last.key);
  }
}

/** The first key after `key`. */
export function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
