/** A growable output buffer for JSON, which is handed out piece by piece. */
import { EMPTY_BYTES } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";

const FIRST_BYTES = 512;
const MIN_USED_SHARE = 0.875;
const QUOTE = 0x22;
/** From this length on, the runtime encodes text faster than a loop. */
const LONG_TEXT = 256;

const encoder = new TextEncoder();

export function bytesOf(text: string): Uint8Array {
  return text.length < LONG_TEXT ? encodeUtf8(text) : encoder.encode(text);
}

export class JsonBuffer {
  #bytes: Uint8Array = EMPTY_BYTES;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  character(code: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = code;
  }

  /** Appends encoded JSON. */
  raw(json: Uint8Array): void {
    this.#reserve(json.length);
    this.#bytes.set(json, this.#length);
    this.#length += json.length;
  }

  /** Appends ASCII text without quoting it. */
  word(text: string): void {
    this.#reserve(text.length);
    for (let i = 0; i < text.length; i++) this.#bytes[this.#length++] = text.charCodeAt(i);
  }

  /** Appends text as a JSON string. */
  string(text: string): void {
    this.raw(bytesOf(JSON.stringify(text)));
  }

  /** Appends bytes as a base64 string. */
  base64(bytes: Uint8Array): void {
    const digits = bytes.toBase64();
    this.#reserve(digits.length + 2);
    this.#bytes[this.#length++] = QUOTE;
    this.#length += encoder.encodeInto(digits, this.#bytes.subarray(this.#length)).written;
    this.#bytes[this.#length++] = QUOTE;
  }

  /** Returns everything written since the last call. */
  take(): Uint8Array {
    // Copy the bytes if much of the array is unused. A view would keep the whole array in memory, but the limits on
    // unsent responses would count only the view's length.
    const isWasteful = this.#bytes.length > FIRST_BYTES && this.#length < MIN_USED_SHARE * this.#bytes.length;
    const taken = isWasteful ? this.#bytes.slice(0, this.#length) : this.#bytes.subarray(0, this.#length);
    this.#bytes = EMPTY_BYTES;
    this.#length = 0;
    return taken;
  }

  #reserve(count: number): void {
    if (this.#length + count <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(this.#length + count, this.#bytes.length * 2, FIRST_BYTES));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
  }
}
