/**
 * Reads rows from a file that is not verified yet, by parsing and validating the pages without LMDB. This reader is
 * slower than LMDB. But on a damaged page it throws an error that names the file, whereas LMDB could crash the process.
 *
 * The reader needs no read transaction. LMDB reuses no page of commit N before commit N + 2 begins, and the backend
 * takes a new view after every commit.
 */
import { closeSync, openSync, readSync } from "node:fs";
import { type BucketName, compareBytes, equalBytes } from "@quorate/base";
import type { ImageSource } from "../../bbolt/source.ts";
import { damagedFile } from "../damage-errors.ts";
import type { RowCursor } from "../row-cursor.ts";
import { HEADER_AREA_BYTES, parseLmdbHeader } from "./lmdb-header.ts";
import { LmdbPages } from "./lmdb-pages.ts";
import { checkedValue } from "./node-row-scan.ts";

const CACHED_BRANCHES = 2_048;

export class PageReader {
  readonly #file: string;
  readonly #fd: number;
  readonly #source: ImageSource = { size: Number.POSITIVE_INFINITY, read: (at, length) => this.#read(at, length) };

  constructor(file: string) {
    this.#file = file;
    this.#fd = openSync(file, "r");
  }

  /** Returns a view of the newest commit. No commit may be in progress. */
  view(): PageView {
    return new PageView(this.#file, this.#source, this.#read(0, HEADER_AREA_BYTES));
  }

  close(): void {
    closeSync(this.#fd);
  }

  #read(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    return bytes.subarray(0, readSync(this.#fd, bytes, 0, length, offset));
  }
}

/** Reads the rows of one commit. Its methods throw StorageError `Corrupt`. */
export class PageView {
  readonly #open: () => LmdbPages;
  #pages: LmdbPages | undefined;

  constructor(file: string, source: ImageSource, start: Uint8Array) {
    this.#open = () => {
      const header = parseLmdbHeader(start);
      if (typeof header === "string") throw damagedFile(file, header);
      return new LmdbPages(file, source, header, { cachedBranches: CACHED_BRANCHES });
    };
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    const row = this.rows(bucket, key, undefined).next();
    if (row !== undefined && equalBytes(row.key, key)) return row.value;
    // Before reporting the key as missing, check that no damaged branch key has led to the wrong leaf.
    this.#pages?.walk(bucket, key).checkNeighbours();
    return undefined;
  }

  rows(bucket: BucketName, from: Uint8Array, to: Uint8Array | undefined): RowCursor {
    this.#pages ??= this.#open();
    const { file } = this.#pages;
    const walk = this.#pages.walk(bucket, from);
    return {
      next: () => {
        if (!walk.next()) return undefined;
        const { key } = walk;
        // Verify the checksum before comparing the key, because a damaged key could end the range early.
        const value = checkedValue(file, bucket, key, walk.value());
        return to !== undefined && compareBytes(key, to) >= 0 ? undefined : { key, value };
      },
      end: () => {},
    };
  }
}
