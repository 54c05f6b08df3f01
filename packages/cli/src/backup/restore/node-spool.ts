/** Temporary files for the keys and values of a backup, which may not fit in memory. */
import { closeSync, readSync, writeFileSync } from "node:fs";
import { assert, messageOf } from "@quorate/base";
import { Failure } from "../../ctl/failure.ts";
import { openTempFile } from "../../offline/node-temp-file.ts";

/** A range of bytes in a temporary file. */
export type Span = { readonly at: number; readonly length: number };

export type KeyRecord = {
  /** The key as a latin1 string, which sorts in the same order as its bytes. */
  readonly key: string;
  /** The location of the value in a temporary file, or undefined for a deletion. */
  readonly value: Span | undefined;
  /** The lease ID, or 0n if the key has no lease. */
  readonly lease: bigint;
  readonly modRevision: number;
};

const WRITE_BYTES = 1024 * 1024;
/** The read buffer is small, because a merge reads hundreds of sorted runs at once and each has its own buffer. */
const READ_BYTES = 32 * 1024;
/** Key length (4 bytes), value length or -1 (4), value position (8), lease (8), mod revision (8). */
const HEAD_BYTES = 32;

/** An append-only file of bytes. */
export class Spool {
  readonly #fd: number;
  readonly #buffer = Buffer.allocUnsafeSlow(WRITE_BYTES);
  #buffered = 0;
  #size = 0;

  /**
   * @param dirs the directories in which to try to create the file.
   */
  constructor(dirs?: readonly string[]) {
    this.#fd = explained(() => openTempFile(dirs));
  }

  get size(): number {
    return this.#size;
  }

  append(bytes: Uint8Array): Span {
    if (this.#buffered + bytes.length > WRITE_BYTES) this.#flush();
    if (bytes.length > WRITE_BYTES) this.#write(bytes);
    else {
      this.#buffer.set(bytes, this.#buffered);
      this.#buffered += bytes.length;
    }
    const at = this.#size;
    this.#size += bytes.length;
    return { at, length: bytes.length };
  }

  read({ at, length }: Span): Buffer {
    this.#flush();
    const bytes = Buffer.allocUnsafe(length);
    assert(readSync(this.#fd, bytes, 0, length, at) === length, "a span is inside its spool");
    return bytes;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #flush(): void {
    if (this.#buffered > 0) this.#write(this.#buffer.subarray(0, this.#buffered));
    this.#buffered = 0;
  }

  #write(bytes: Uint8Array): void {
    explained(() => writeFileSync(this.#fd, bytes));
  }
}

export function appendRecord(spool: Spool, { key, value, lease, modRevision }: KeyRecord): void {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + key.length);
  bytes.writeUInt32LE(key.length, 0);
  bytes.writeInt32LE(value?.length ?? -1, 4);
  bytes.writeDoubleLE(value?.at ?? 0, 8);
  bytes.writeBigInt64LE(lease, 16);
  bytes.writeDoubleLE(modRevision, 24);
  bytes.write(key, HEAD_BYTES, "latin1");
  spool.append(bytes);
}

export function* readRecords(spool: Spool, span: Span = { at: 0, length: spool.size }): Generator<KeyRecord, void> {
  const end = span.at + span.length;
  for (let at = span.at; at < end;) {
    const firstBytes = HEAD_BYTES + spool.read({ at, length: 4 }).readUInt32LE(0);
    const block = spool.read({ at, length: Math.max(firstBytes, Math.min(READ_BYTES, end - at)) });
    let done = 0;
    while (done + HEAD_BYTES <= block.length && done + HEAD_BYTES + block.readUInt32LE(done) <= block.length) {
      const record = decodeRecord(block, done);
      done += HEAD_BYTES + record.key.length;
      yield record;
    }
    at += done;
  }
}

function decodeRecord(block: Buffer, at: number): KeyRecord {
  const length = block.readInt32LE(at + 4);
  return {
    key: block.toString("latin1", at + HEAD_BYTES, at + HEAD_BYTES + block.readUInt32LE(at)),
    value: length < 0 ? undefined : { at: block.readDoubleLE(at + 8), length },
    lease: block.readBigInt64LE(at + 16),
    modRevision: block.readDoubleLE(at + 24),
  };
}

function explained<T>(use: () => T): T {
  try {
    return use();
  } catch (error) {
    throw new Failure(`cannot write a temporary file: ${messageOf(error)}\nSet TMPDIR to a directory with free space.`);
  }
}
