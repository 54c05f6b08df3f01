/** Where the blocks of the open segment go: to a file that grows, or in a bucket to an object each. */
import { type FileHandle, open, rename, stat, truncate } from "node:fs/promises";
import { concatBytes } from "@quorate/base";
import { syncPath } from "@quorate/storage";
import { type Extent, openSegmentName, type Segment, segmentName } from "../folder/names.ts";
import { FILE_MODE } from "../store/node-folder-store.ts";
import type { Store } from "../store/store.ts";

/** `at` is the size of the segment before it. */
export type PackedBlock = {
  readonly history: string;
  readonly sequence: number;
  readonly at: number;
  readonly extent: Extent;
  readonly bytes: Uint8Array;
};

/** A failed operation can be repeated, and `append` also with another block. */
export interface SegmentSink {
  /** Whether the segment must be finished for the sink's own sake. */
  readonly isFull: boolean;
  /** Resolves to the name of the file, when the block is durable. */
  append(block: PackedBlock): Promise<string>;
  finish(segment: Segment, name: string): Promise<void>;
  close(): Promise<void>;
}

/** An idle cluster has a piece every few seconds, and a restore needs a request for each. */
const MAX_PIECES = 128;
/** The pieces stay in memory until their segment is uploaded. */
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
    // By its name, to notice that it was removed. A failed write or sync leaves bytes that cannot be trusted.
    if ((await stat(path)).size !== at) await truncate(path, at);
    await this.#file.writeFile(bytes);
    await this.#file.datasync();
    if (at === 0) await syncPath(this.#store.location);
    return name;
  }

  /** The next file's first block, or `close`, makes the new name durable. Until then the old one is as good. */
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

/** The pieces of a finished segment stay until the next sweep, for readers that have listed them. */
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
