/**
 * Sends and receives a snapshot's LMDB file (the native image) together with a checkpoint. A checkpoint is a saved copy
 * of the in-memory key index, so the receiver need not rebuild that index. Version 1 of the format is:
 *
 *     length of the image (8 bytes, big-endian) | native image | checkpoint, to the end
 *
 * The checkpoint is a cache with checksums of its own. A failure to read or store it never fails the transfer.
 * Both sides free each chunk once it is written. Otherwise the chunks would cause many full garbage collections.
 */
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { freeBytes, viewOf } from "@quorate/base";
import type { ImageExport } from "../backend/export/image-protocol.ts";
import { openFileSink, openNativeSink, type SnapDbSink } from "./node-snap-db.ts";
import { receivedCheckpointName } from "./snap-file.ts";

const FORMAT = 1;
const HEADER_BYTES = 8;
const CHUNK_BYTES = 1024 * 1024;

/** Returns the name under which peers negotiate this format. */
export function indexedFormatOf(nativeFormat: string): string {
  return `${nativeFormat}-index${FORMAT}`;
}

/** Returns where the saved key index that comes with the snapshot at `index` is stored. The file may not exist. */
export function receivedCheckpointPath(dir: string, index: number): string {
  return join(dir, receivedCheckpointName(index));
}

/** Yields the image's length, the image, and then the checkpoint file. The caller closes both inputs. */
export async function* encodeIndexedImage(
  { byteLength, chunks }: Pick<ImageExport, "byteLength" | "chunks">,
  checkpoint: FileHandle,
): AsyncGenerator<Uint8Array, void, void> {
  const header = new Uint8Array(HEADER_BYTES);
  viewOf(header).setBigUint64(0, BigInt(byteLength));
  yield header;
  yield* chunks;
  for (;;) {
    const read = await checkpoint.read({ buffer: Buffer.allocUnsafeSlow(CHUNK_BYTES) }).catch(() => undefined);
    if (read === undefined || read.bytesRead === 0) return;
    yield read.buffer.subarray(0, read.bytesRead);
  }
}

/**
 * Opens a sink that splits the output of `encodeIndexedImage` into its two files. It frees the chunks it is given.
 * @param onDropped is called if the checkpoint cannot be stored.
 */
export async function openIndexedSink(
  dir: string,
  index: number,
  onDropped: (error: unknown) => void,
): Promise<SnapDbSink> {
  const image = await openNativeSink(dir, index, freeBytes);
  const checkpoint = await openFileSink(dir, receivedCheckpointName(index), freeBytes).catch(
    (error) => void onDropped(error),
  );
  return new IndexedSink(image, checkpoint, onDropped);
}

class IndexedSink implements SnapDbSink {
  readonly #image: SnapDbSink;
  readonly #onDropped: (error: unknown) => void;
  readonly #header = new Uint8Array(HEADER_BYTES);
  #checkpoint: SnapDbSink | undefined;
  #headerBytes = 0;
  #imageBytesLeft = 0;

  constructor(image: SnapDbSink, checkpoint: SnapDbSink | undefined, onDropped: (error: unknown) => void) {
    this.#image = image;
    this.#checkpoint = checkpoint;
    this.#onDropped = onDropped;
  }

  async write(chunk: Uint8Array): Promise<void> {
    const body = this.#headerBytes < HEADER_BYTES ? this.#takeHeader(chunk) : chunk;
    const split = Math.min(body.length, this.#imageBytesLeft);
    this.#imageBytesLeft -= split;
    if (split > 0) await this.#image.write(body.subarray(0, split));
    if (split < body.length) await this.#checkpoint?.write(body.subarray(split)).catch(this.#drop);
  }

  async commit(): Promise<void> {
    try {
      await this.#image.commit();
    } catch (error) {
      await this.abort();
      throw error;
    }
    await this.#checkpoint?.commit().catch(this.#drop);
  }

  async abort(): Promise<void> {
    await Promise.all([this.#image.abort(), this.#checkpoint?.abort()]);
  }

  /** Returns the bytes after the header. */
  #takeHeader(chunk: Uint8Array): Uint8Array {
    const part = chunk.subarray(0, HEADER_BYTES - this.#headerBytes);
    this.#header.set(part, this.#headerBytes);
    this.#headerBytes += part.length;
    this.#imageBytesLeft = Number(viewOf(this.#header).getBigUint64(0));
    return chunk.subarray(part.length);
  }

  readonly #drop = async (error: unknown): Promise<void> => {
    this.#onDropped(error);
    await this.#checkpoint?.abort();
    this.#checkpoint = undefined;
  };
}
