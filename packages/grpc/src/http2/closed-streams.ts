/**
 * Remembers how recent streams were closed, so that the connection can judge frames that arrive late. If we reset the
 * stream, the frames may already have been in flight, which is legal (RFC 9113 section 5.1). If the peer itself closed
 * the stream with END_STREAM or RST_STREAM, further frames are an error.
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
