/**
 * Responses that are too long for one turn: rows are encoded as they are read, and the parts are sent as fast as the
 * client reads. Sent parts are released, so such a response is in memory only once, and shrinks.
 */
import { EMPTY_BYTES, StatusCode } from "@quorate/base";
import type { PackedRows, RowBuffer } from "@quorate/machine";
import type { Call } from "../call/call.ts";
import { encodeRows, type ResponseParts } from "./encoding.ts";

/** Rows that are encoded together. */
const PART_BYTES = 128 * 1024;
const PART_ROWS = 1_000;
/** The longest message that etcd sends. */
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;

/** The rows of a range: a few stay as they are, many become parts. */
export class ResponseRows implements RowBuffer {
  readonly #parts: Uint8Array[] = [];
  #rows: Uint8Array[] = [];
  #rowBytes = 0;
  #partBytes = 0;

  get rows(): readonly Uint8Array[] {
    return this.#rows;
  }

  get packed(): PackedRows | undefined {
    return this.#partBytes === 0 ? undefined : { parts: this.#parts, byteLength: this.#partBytes };
  }

  push(row: Uint8Array): void {
    this.#rows.push(row);
    this.#rowBytes += row.length;
    if (this.#rowBytes < PART_BYTES && this.#rows.length < PART_ROWS) return;
    const part = encodeRows(this.#rows);
    this.#parts.push(part);
    this.#partBytes += part.length;
    this.#rows = [];
    this.#rowBytes = 0;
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
