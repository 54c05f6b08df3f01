/** Writes a message around parts that are already encoded, without copying them. */
import { Writer } from "@quorate/proto";

export class PartsWriter extends Writer {
  readonly #parts: Uint8Array[] = [];
  #start = 0;

  /** @param length the size of the message, not counting the inserted parts. */
  constructor(length: number) {
    super(new Uint8Array(length));
  }

  /** Inserts encoded parts at the current position. */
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
