/** Encodes WAL records into a reusable buffer. Each record's CRC continues from the CRC of the previous record. */
import { crc32cOfView } from "@quorate/base";
import { ENTRY_PREFIX_BYTES, readEntryPrefix } from "@quorate/proto";
import { frameSizeMax, RecordType, writeFrame, writeFrameWithCrc } from "./record.ts";

const INITIAL_BYTES = 64 * 1024;
/** A buffer that has grown beyond this size is released after its batch. */
const KEEP_BYTES = 4 * 1024 * 1024;
/** Extra capacity for frame headers. It is enough for a batch of a few large records. */
const FRAMES_BYTES = 4 * 1024;

export class WalEncoder {
  /** The running CRC of all records' data so far. */
  crc: number;
  #buffer: Uint8Array = new Uint8Array(INITIAL_BYTES);
  #length = 0;

  constructor(crc: number) {
    this.crc = crc;
  }

  /** Reserves space for `bytes` more bytes in one go, because repeated doubling would copy a large batch many times. */
  expect(bytes: number): void {
    const needed = this.#length + bytes + FRAMES_BYTES;
    if (needed > this.#buffer.length) this.#grow(needed);
  }

  /** Adds one record to what `take` will return. */
  add(type: RecordType, data: Uint8Array | undefined): void {
    const needed = this.#length + frameSizeMax(data === undefined ? 0 : data.length);
    if (needed > this.#buffer.length) this.#grow(needed);
    const framed = writeFrame(this.#buffer, this.#length, type, data, this.crc);
    this.#length = framed.end;
    this.crc = framed.crc;
  }

  /** Adds a record for each entry of `bytes`, which are in the layout of an `EntryBatch`. */
  addEntries(bytes: Uint8Array): void {
    const { buffer, byteOffset } = bytes;
    const view = new DataView(buffer, byteOffset, bytes.length);
    this.expect(bytes.length + FRAMES_BYTES);
    for (let at = 0; at < bytes.length;) {
      const length = readEntryPrefix(bytes, at);
      at += ENTRY_PREFIX_BYTES;
      this.expect(length);
      this.crc = crc32cOfView(view, this.crc, at, at + length);
      const data = new Uint8Array(buffer, byteOffset + at, length);
      this.#length = writeFrameWithCrc(this.#buffer, this.#length, RecordType.Entry, data, this.crc);
      at += length;
    }
  }

  /** The frames added since the last call; valid until the next `add`. */
  take(): Uint8Array {
    const taken = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    if (this.#buffer.length > KEEP_BYTES) this.#buffer = new Uint8Array(INITIAL_BYTES);
    return taken;
  }

  #grow(needed: number): void {
    const larger = new Uint8Array(Math.max(needed, this.#buffer.length * 2));
    larger.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = larger;
  }
}
