/**
 * Reassembles a header block from HEADERS and CONTINUATION frames. It limits the block's size and number of frames. The
 * connection limits how long the block may take to arrive.
 */
import { ConnectionError } from "./connection-error.ts";
import { ErrorCode } from "./frame.ts";
import type { Limits } from "./limits.ts";

export class HeaderBlock {
  readonly streamId: number;
  readonly isEnd: boolean;
  /** The HEADERS frame declared that its stream depends on itself. The stream is reset after the block is decoded. */
  readonly dependsOnItself: boolean;
  readonly startedAtMs: number;
  readonly #limits: Limits;
  #bytes: Uint8Array = new Uint8Array(1024);
  #length = 0;
  #continuations = -1;

  constructor(
    head: { readonly streamId: number; readonly isEnd: boolean; readonly dependsOnItself: boolean },
    limits: Limits,
    nowMs: number,
  ) {
    this.streamId = head.streamId;
    this.isEnd = head.isEnd;
    this.dependsOnItself = head.dependsOnItself;
    this.startedAtMs = nowMs;
    this.#limits = limits;
  }

  /** The bytes of the block that have arrived so far. */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /**
   * Appends the fragment of the next frame, which is the range [start, end) of `bytes`.
   * @throws ConnectionError
   */
  add(bytes: Uint8Array, start: number, end: number): void {
    const needed = this.#length + end - start;
    if (++this.#continuations > this.#limits.maxContinuationFrames)
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, "too many CONTINUATION frames");
    if (needed > this.#limits.maxHeaderBlockBytes)
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, "header block too large");
    if (needed > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
      larger.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = larger;
    }
    this.#bytes.set(bytes.subarray(start, end), this.#length);
    this.#length = needed;
  }
}
