/**
 * Remembers recently closed streams. Frames in flight when we reset a stream are not the peer's error (RFC 9113 section
 * 5.1), but frames after its own END_STREAM or RST_STREAM are.
 */

/** The number of closed streams that are remembered, a power of two. Older streams are reported as "unknown". */
const REMEMBERED = 1024;

export type HowClosed = "unknown" | "by-us" | "by-peer";

export class ClosedStreams {
  /** A ring of stream IDs. An ID is negated if we reset the stream. */
  readonly #ids = new Int32Array(REMEMBERED);
  #next = 0;

  add(id: number, isReset: boolean): void {
    this.#ids[this.#next++ & (REMEMBERED - 1)] = isReset ? -id : id;
  }

  find(id: number): HowClosed {
    if (this.#ids.includes(-id)) return "by-us";
    return this.#ids.includes(id) ? "by-peer" : "unknown";
  }
}
