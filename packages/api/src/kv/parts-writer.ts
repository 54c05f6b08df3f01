/** Writes a message around the parts that hold its rows, without copying them. */
import type { RowBatch } from "@quorate/machine";
import { Writer } from "@quorate/proto";

export class PartsWriter extends Writer {
  readonly #parts: (Uint8Array | RowBatch)[] = [];
  #start = 0;

  /** @param length the size of the message, not counting the inserted parts. */
  constructor(length: number) {
    super(new Uint8Array(length));
  }

  /** Inserts parts at the current position. */
  insert(parts: readonly (Uint8Array | RowBatch)[]): void {
    this.#cut();
    for (const part of parts) this.#parts.push(part);
  }

  /** The whole message in order. */
  finish(): (Uint8Array | RowBatch)[] {
    this.#cut();
    return this.#parts;
  }

  #cut(): void {
    if (this.pos > this.#start) this.#parts.push(this.bytes.subarray(this.#start, this.pos));
    this.#start = this.pos;
  }
}
