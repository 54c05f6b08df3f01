/** Where JSON is written: one array that grows, and is given away piece by piece. */
import { EMPTY_BYTES } from "@quorate/base";
import { encodeBase64, encodedSize } from "@quorate/http";
import { bytesOf } from "./long-text.ts";

const FIRST_BYTES = 512;
const MIN_USED_SHARE = 0.875;
const QUOTE = 0x22;

export class JsonText {
  #bytes: Uint8Array = EMPTY_BYTES;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  character(code: number): void {
    this.#room(1);
    this.#bytes[this.#length++] = code;
  }

  /** JSON as it is. */
  raw(json: Uint8Array): void {
    this.#room(json.length);
    this.#bytes.set(json, this.#length);
    this.#length += json.length;
  }

  /** ASCII that needs no quotes, or has them. */
  word(text: string): void {
    this.#room(text.length);
    for (let i = 0; i < text.length; i++) this.#bytes[this.#length++] = text.charCodeAt(i);
  }

  /** Any text, as a string. */
  string(text: string): void {
    this.raw(bytesOf(JSON.stringify(text)));
  }

  /** Bytes, as a string in base64. */
  base64(bytes: Uint8Array): void {
    const size = encodedSize(bytes.length);
    this.#room(size + 2);
    this.#bytes[this.#length++] = QUOTE;
    encodeBase64(bytes, this.#bytes, this.#length);
    this.#length += size;
    this.#bytes[this.#length++] = QUOTE;
  }

  /** All that was written since the last time. */
  take(): Uint8Array {
    // A view keeps the whole array alive, but only its length counts against the limits of unsent responses.
    const isWasteful = this.#bytes.length > FIRST_BYTES && this.#length < MIN_USED_SHARE * this.#bytes.length;
    const taken = isWasteful ? this.#bytes.slice(0, this.#length) : this.#bytes.subarray(0, this.#length);
    this.#bytes = EMPTY_BYTES;
    this.#length = 0;
    return taken;
  }

  #room(count: number): void {
    if (this.#length + count <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(this.#length + count, this.#bytes.length * 2, FIRST_BYTES));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
  }
}
