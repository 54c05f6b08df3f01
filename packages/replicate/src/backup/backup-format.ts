/**
 * A backup as a stream of bytes, format 1. Numbers are big endian.
 *
 *   | "quorate/replicate backup\n" | header, JSON | the snapshot's data without the state | the machine's state |
 *   each of the three parts: ( | length u32 | CRC-32C u32 | bytes | )*, up to a block of length 0
 *
 * A checksum covers all earlier blocks too, so blocks cannot be lost or swapped unnoticed.
 */

import { crc32c, EMPTY_BYTES, isBytes } from "@quorate/base";
import { bad, nameOf } from "../check-options.ts";
import { ReplicaError } from "../errors.ts";
import { fromJson, toJson } from "../json.ts";
import { LIMITS } from "../limits.ts";
import type { State } from "../replica.ts";
import { collect, oneChunk } from "../snapshots/state-stream.ts";

const FORMAT = 1;
const MAGIC = new TextEncoder().encode("quorate/replicate backup\n");
const HEAD_BYTES = 8;

export type BackupHeader = {
  /** A random id. */
  readonly id: string;
  readonly cluster: string;
  readonly index: number;
  /** The highest term that the replica knew. */
  readonly term: number;
};

export type Backup = {
  readonly header: BackupHeader;
  readonly data: Uint8Array;
  readonly state: AsyncIterable<Uint8Array>;
};

export async function* encodeBackup(
  { header, data, state }: Backup,
  blockBytes: number = LIMITS.blockBytes,
): AsyncGenerator<Uint8Array> {
  let crc = crc32c(MAGIC);
  const block = (bytes: Uint8Array): Uint8Array => {
    const out = new Uint8Array(HEAD_BYTES + bytes.length);
    const view = new DataView(out.buffer);
    view.setUint32(0, bytes.length);
    crc = crc32c(bytes, crc32c(out, crc, 0, 4));
    view.setUint32(4, crc);
    out.set(bytes, HEAD_BYTES);
    return out;
  };
  yield MAGIC.slice();
  for (const part of [oneChunk(toJson({ format: FORMAT, ...header })), oneChunk(data), state]) {
    for await (const chunk of part)
      for (let at = 0; at < chunk.length; at += blockBytes) yield block(chunk.subarray(at, at + blockBytes));
    yield block(EMPTY_BYTES);
  }
}

/** Reads one backup. It throws ReplicaError `BadBackup` rather than return damaged or incomplete data. */
export class BackupReader {
  readonly #chunks: AsyncIterator<unknown> | Iterator<unknown>;
  /** The unread part of the current chunk. */
  #rest: Uint8Array = EMPTY_BYTES;
  #position = 0;
  #crc = crc32c(MAGIC);

  constructor(source: State) {
    const chunks = isBytes(source) ? [source] : source;
    if (typeof chunks !== "object" || chunks === null || !(Symbol.asyncIterator in chunks || Symbol.iterator in chunks))
      throw bad(`backup is bytes or a stream, such as createReadStream(path) returns, not ${nameOf(source)}`);
    this.#chunks = Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
  }

  /** Reads the backup. The caller must read `state` to its end before it can assume that the backup is intact. */
  async read(): Promise<Backup> {
    if ((await this.#takeUpTo(MAGIC.length)).join() !== MAGIC.join())
      throw badBackup("it was not written by replica.backup()");
    const header = fromJson(await collect(this.#part())) as BackupHeader & { readonly format: number };
    if (header.format !== FORMAT) throw badBackup("it was written by a newer release of quorate");
    return { header, data: await collect(this.#part()), state: this.#lastPart() };
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }

  async *#lastPart(): AsyncGenerator<Uint8Array> {
    yield* this.#part();
    if ((await this.#takeUpTo(1)).length > 0) throw badBackup("other data follows its end");
  }

  async *#part(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const start = this.#position;
      const head = await this.#take(HEAD_BYTES);
      const view = new DataView(head.buffer);
      const bytes = await this.#take(Math.min(view.getUint32(0), LIMITS.blockBytes));
      this.#crc = crc32c(bytes, crc32c(head, this.#crc, 0, 4));
      if (this.#crc !== view.getUint32(4)) throw badBackup(`the block at byte ${start} is damaged`);
      if (bytes.length === 0) return;
      yield bytes;
    }
  }

  async #take(length: number): Promise<Uint8Array> {
    const bytes = await this.#takeUpTo(length);
    if (bytes.length < length) throw badBackup(`it is cut short at byte ${this.#position}`);
    return bytes;
  }

  async #takeUpTo(length: number): Promise<Uint8Array> {
    const out = new Uint8Array(length);
    for (let at = 0; ;) {
      const part = this.#rest.subarray(0, length - at);
      out.set(part, at);
      at += part.length;
      this.#position += part.length;
      this.#rest = this.#rest.subarray(part.length);
      if (at === length) return out;
      const next = await this.#chunks.next();
      if (next.done) return out.subarray(0, at);
      if (!isBytes(next.value)) throw bad(`a backup's chunk is a Uint8Array, not ${nameOf(next.value)}`);
      this.#rest = next.value;
    }
  }
}

function badBackup(problem: string): ReplicaError {
  return new ReplicaError("BadBackup", `the backup cannot be used: ${problem}`);
}
