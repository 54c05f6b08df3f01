/**
 * Builds and sends responses that are too long for one turn of the event loop. Rows are encoded into buffers, called
 * parts, as they are read. The parts are sent at the client's pace, and each part is released once it is sent. So
 * memory holds at most one copy of the response.
 */
import { EMPTY_BYTES, freeBytes, StatusCode } from "@quorate/base";
import type { PackedRows, RowBuffer } from "@quorate/machine";
import { Writer } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { beginRow, encodeRows, type ResponseParts } from "./encoding.ts";

/** When the collected rows reach either of these limits, they are encoded into one part. */
const PART_BYTES = 128 * 1024;
const PART_ROWS = 1_000;
/** The longest message that etcd sends. */
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;

/** Collects the rows of a range. A short result stays a list of rows, and a long result is encoded into parts. */
export class ResponseRows implements RowBuffer {
  readonly #parts: Uint8Array[] = [];
  #rows: Uint8Array[] = [];
  #rowBytes = 0;
  #partBytes = 0;
  /**
   * Once the result is long, rows are written directly into this buffer, and `#rows` stays empty. A part is a copy of
   * the buffer's used bytes, because only an array that covers its whole buffer is freed as soon as it is sent.
   */
  #open: Writer | undefined = undefined;
  readonly #onPart: ((bytes: number) => void) | undefined;

  /** @param onPart receives the size of each new part. */
  constructor(onPart?: (bytes: number) => void) {
    this.#onPart = onPart;
  }

  get borrowsRows(): boolean {
    return this.#open !== undefined;
  }

  get rows(): readonly Uint8Array[] {
    return this.#rows;
  }

  /**
   * The rows that are already encoded. Reading this finishes the current buffer, so read it only after the last row.
   */
  get packed(): PackedRows | undefined {
    this.#closePart();
    if (this.#open !== undefined) freeBytes(this.#open.bytes);
    return this.#partBytes === 0 ? undefined : { parts: this.#parts, byteLength: this.#partBytes };
  }

  push(row: Uint8Array): void {
    const w = this.reserve(row.length);
    if (w !== undefined) {
      w.bytes.set(row, w.pos);
      w.pos += row.length;
      return;
    }
    // The row is longer than the buffer, so it becomes a part of its own.
    if (this.#open !== undefined) return this.#addPart(encodeRows([row]));
    this.#rows.push(row);
    this.#rowBytes += row.length;
    if (this.#rowBytes >= PART_BYTES || this.#rows.length >= PART_ROWS) this.#packRows();
  }

  /**
   * Returns a writer that puts a row of `length` bytes directly into the encoded response. Returns undefined while the
   * response is still short, or if the row is longer than a part. The caller must then use `push`.
   */
  reserve(length: number): Writer | undefined {
    const w = this.#open;
    if (w === undefined || beginRow(w, length)) return w;
    this.#closePart();
    return beginRow(w, length) ? w : undefined;
  }

  #packRows(): void {
    this.#addPart(encodeRows(this.#rows));
    this.#rows = [];
    this.#open = new Writer(new Uint8Array(PART_BYTES));
  }

  #closePart(): void {
    const w = this.#open;
    if (w === undefined || w.pos === 0) return;
    this.#addPart(w.bytes.slice(0, w.pos));
    w.pos = 0;
  }

  #addPart(part: Uint8Array): void {
    this.#parts.push(part);
    this.#partBytes += part.length;
    this.#onPart?.(part.length);
  }
}

/** Responds with `parts`, and takes ownership of them. */
export function respondInParts<Req, Res>(call: Call<Req, Res>, { byteLength, parts }: ResponseParts): void {
  if (byteLength > MAX_MESSAGE_BYTES) {
    const message = `grpc: trying to send message larger than max (${byteLength} vs. ${MAX_MESSAGE_BYTES})`;
    return call.fail(StatusCode.ResourceExhausted, message);
  }
  let next = 0;
  const send = (): void => {
    while (next < parts.length) {
      const part = parts[next]!;
      parts[next++] = EMPTY_BYTES;
      if (!call.writeSlice(part)) return;
    }
  };
  call.onDrain = send;
  call.onCancel = () => {
    parts.length = 0;
  };
  call.respondSliced(byteLength, true);
  send();
}
