/**
 * Computes the CRC-32C of many short inputs. The processor's instruction is much faster than JavaScript, but calling it
 * costs more than it saves on one short input. So the inputs are collected, and passed to it together.
 */
import { crc32c } from "@quorate/base";

const BATCH_BYTES = 32 * 1024;

export class BatchedCrc {
  readonly #batch = new Uint8Array(BATCH_BYTES);
  #length = 0;
  /** The checksum of everything before the batch. */
  #crc = 0;

  add(bytes: Uint8Array): void {
    if (this.#length + bytes.length > BATCH_BYTES) {
      this.#crc = crc32c(bytes, this.value());
      this.#length = 0;
      return;
    }
    this.#batch.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Returns the checksum of all inputs so far. */
  value(): number {
    return crc32c(this.#batch, this.#crc, 0, this.#length);
  }
}
