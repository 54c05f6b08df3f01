/**
 * Reads one whole commit directly from the pages of a backend's file, while the backend stays in use. Every row is
 * verified against its checksum. A scan of a whole bucket also verifies the bucket's digest.
 */
import { type AppliedPosition, type BucketName, equalBytes, type RowScan } from "@quorate/base";
import { type FileSource, openFileSource } from "../../bbolt/node-file-source.ts";
import type { Pair } from "../../bbolt/writer.ts";
import { type AllRows, FETCH_BYTES, FETCH_ROWS, type TellSizes } from "../export/image-content.ts";
import { type EncodedImage, encodeNativeImage } from "../export/node-native-image.ts";
import type { Transaction } from "../lmdb/node-lmdb.ts";
import { readHeader, unusable } from "../lmdb/node-lmdb-file.ts";
import { LmdbReader } from "../lmdb/node-lmdb-reader.ts";
import { appliedOf, CONF_STATE_KEY } from "../meta-rows.ts";
import { CHECKSUM_BYTES } from "../row-layout.ts";
import { LmdbPages } from "./lmdb-pages.ts";
import { scanRows } from "./node-row-scan.ts";

export class PinnedPages {
  readonly rows: AllRows;
  /** The rows of a bucket in key order, starting at the first key that is not below `from`. */
  readonly scan: (bucket: BucketName, from?: Uint8Array) => RowScan;
  readonly rowCount: (bucket: BucketName) => number;
  /** Encodes the commit as a compact LMDB file. Nothing else may be read from this object afterwards. */
  readonly nativeImage: () => EncodedImage;
  /** The applied position of the commit, and its `confState` row. */
  readonly applied: AppliedPosition;
  readonly confState: Uint8Array | undefined;
  readonly #pin: Pin | undefined;
  readonly #source: FileSource | undefined;

  /**
   * Opens the newest commit.
   * @param mapSizeBytes undefined if no read transaction is needed, because the file has no writer or the caller
   *   already holds a transaction.
   * @throws StorageError
   */
  constructor(file: string, mapSizeBytes: number | undefined) {
    // A read transaction protects the pages of its commit and of later commits, so open it before reading the header.
    this.#pin = mapSizeBytes === undefined ? undefined : pinNewest(file, mapSizeBytes);
    try {
      // Read the header first. The source caches the file's length, and a later header could point beyond that length.
      const header = readHeader(file);
      this.#source = openFileSource(file);
      const pages = new LmdbPages(file, this.#source, header);
      this.nativeImage = () => encodeNativeImage(pages);
      this.rows = {
        fetches: (bucket) => fetches(pages, bucket),
        sizes: (bucket, tell) => sizes(pages, bucket, tell),
      };
      this.scan = (bucket, from) => scanRows(pages, bucket, from);
      this.rowCount = (bucket) => pages.tree(bucket).shape.rows;
      const meta = [...this.rows.fetches("meta")].flat();
      const get = (_: "meta", key: Uint8Array): Uint8Array | undefined =>
        meta.find((row) => equalBytes(row.key, key))?.value;
      const applied = appliedOf({ get: (_bucket, key) => get("meta", key) });
      if (applied === undefined) throw unusable(file, "its applied position is not a number");
      this.applied = applied;
      this.confState = get("meta", CONF_STATE_KEY)?.slice();
    } catch (error) {
      void this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#source?.close();
    this.#pin?.lmdb.unpin(this.#pin.transaction);
    await this.#pin?.lmdb.close();
  }
}

/** An open LMDB read transaction, which keeps the pages of its commit from being reused. */
type Pin = { readonly lmdb: LmdbReader; readonly transaction: Transaction };

function pinNewest(file: string, mapSizeBytes: number): Pin {
  const lmdb = new LmdbReader(file, mapSizeBytes);
  return { lmdb, transaction: lmdb.pin() };
}

function* fetches(pages: LmdbPages, bucket: BucketName): Generator<readonly Pair[], void, void> {
  const scan = scanRows(pages, bucket);
  let rows: Pair[] = [];
  let bytes = 0;
  const take = (key: Uint8Array, value: Uint8Array): void => {
    rows.push({ key, value });
    bytes += value.length;
  };
  while (!scan(1, take)) {
    if (rows.length < FETCH_ROWS && bytes < FETCH_BYTES) continue;
    yield rows;
    rows = [];
    bytes = 0;
  }
  if (rows.length > 0) yield rows;
}

function* sizes(pages: LmdbPages, bucket: BucketName, tell: TellSizes): Generator<void, void, void> {
  const walk = pages.walk(bucket);
  for (let count = 1; walk.next(); count++) {
    tell(walk.key.length, walk.valueBytes - CHECKSUM_BYTES);
    if (count % FETCH_ROWS === 0) yield;
  }
}
