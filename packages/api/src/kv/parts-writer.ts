/** Writes a message around parts that are already encoded, without copying them. */
import { Writer } from "@quorate/proto";

export class PartsWriter extends Writer {
  readonly #parts: Uint8Array[] = [];
  #start = 0;

  /** @param length of all that is written, without the parts. */
  constructor(length: number) {
    super(new Uint8Array(length));
  }

  /** Puts parts here. */
  insert(parts: readonly Uint8Array[]): void {
    this.#cut();
    for (const part of parts) this.#parts.push(part);
  }

  /** The whole message in order. */
  finish(): Uint8Array[] {
    this.#cut();
    return this.#parts;
  }

  #cut(): void {
    if (this.pos > this.#start) this.#parts.push(this.bytes.subarray(this.#start, this.pos));
    this.#start = this.pos;
  }
}
