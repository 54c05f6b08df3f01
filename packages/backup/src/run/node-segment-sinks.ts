/**
 * Writes the blocks of the open segment. In a folder, they are appended to one file. In a bucket, each block becomes a
 * separate object, called a piece.
 */
import { type FileHandle, open, rename, stat, truncate } from "node:fs/promises";
import { concatBytes } from "@quorate/base";
import { syncPath } from "@quorate/files";
import { type Extent, openSegmentName, type Segment, segmentName } from "../folder/names.ts";
import { FILE_MODE } from "../store/node-folder-store.ts";
import type { Store } from "../store/store.ts";

/** An encoded block. `at` is its byte offset in the segment. */
export type PackedBlock = {
  readonly history: string;
  readonly sequence: number;
  readonly at: number;
  readonly extent: Extent;
  readonly bytes: Uint8Array;
};

/** Stores an open segment. Failed operations can be retried, and a retry of `append` may pass a different block. */
export interface SegmentSink {
  /** Whether the sink has reached its own limit, so that the segment must be finished. */
  readonly isFull: boolean;
  /** Resolves to the name of the file, when the block is durable. */
  append(block: PackedBlock): Promise<string>;
  finish(segment: Segment, name: string): Promise<void>;
  close(): Promise<void>;
}

/**
 * In a bucket, each block of an unfinished segment is a separate object (a piece). Their number is limited, because a
 * restore needs a request for each piece, and even an idle cluster adds a piece every few seconds.
 */
const MAX_PIECES = 128;
/** Limits the total size of a segment's blocks, which stay in memory until the whole segment is uploaded. */
const MAX_PIECES_BYTES = 16 * 1024 * 1024;

export class FileSink implements SegmentSink {
  readonly isFull = false;
  readonly #store: Store;
  #file: FileHandle | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  async append({ history, sequence, at, bytes }: PackedBlock): Promise<string> {
    const name = openSegmentName(history, sequence);
    const path = this.#store.pathOf(name);
    this.#file ??= await open(path, "a", FILE_MODE);
    // Cut off any bytes from a failed write or sync. `stat` uses the path, so that a removed file is noticed.
    if ((await stat(path)).size !== at) await truncate(path, at);
    await this.#file.writeFile(bytes);
    await this.#file.datasync();
    if (at === 0) await syncPath(this.#store.location);
    return name;
  }

  /**
   * Renames the open file. The folder is synced later, by the next `append` or by `close`. That is safe, because the
   * segment is also valid under its old name.
   */
  async finish(segment: Segment, name: string): Promise<void> {
    await this.#closeFile();
    const from = this.#store.pathOf(segment.name);
    await truncate(from, segment.bytes);
    await syncPath(from);
    await rename(from, this.#store.pathOf(name));
  }

  async close(): Promise<void> {
    await this.#closeFile();
    await syncPath(this.#store.location).catch(() => {});
  }

  async #closeFile(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }
}

/**
 * Uploads each block as an object (a piece), and the whole segment when it is finished. The pieces stay until
 * `FolderWriter.sweep`, because readers may already have listed them.
 */
export class PieceSink implements SegmentSink {
  readonly #store: Store;
  #pieces: Uint8Array[] = [];

  constructor(store: Store) {
    this.#store = store;
  }

  get isFull(): boolean {
    const bytes = this.#pieces.reduce((sum, { length }) => sum + length, 0);
    return this.#pieces.length >= MAX_PIECES || bytes >= MAX_PIECES_BYTES;
  }

  async append({ history, sequence, extent, bytes }: PackedBlock): Promise<string> {
    const name = segmentName(history, sequence, extent, "piece");
    await this.#store.write(name, bytes);
    this.#pieces.push(bytes);
    return name;
  }

  async finish(_: Segment, name: string): Promise<void> {
    await this.#store.write(name, concatBytes(this.#pieces));
    this.#pieces = [];
  }

  async close(): Promise<void> {}
}
