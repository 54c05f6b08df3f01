/**
 * Which stream of a connection sends next. Streams with little to say (a put's answer, a watch event) and streams with much (the answer to
 * a large read) take turns, a frame each, so that the small ones never wait for the large ones to end. A stream whose window is used up is
 * in no line until it opens. Whole answers wait here by reference; how many there may be is the caller's to bound, by `finishedBytes`.
 */
import { freeBytes } from "@quorate/base";
import type { Stream } from "./stream.ts";

/** What one frame takes away: a stream with no more has little to say. */
const LITTLE_BYTES = 16 * 1024;

export class SendQueue<C> {
  /** Octets that wait on all streams. */
  bytes = 0;
  /** Those of them that belong to answers whose end is here too. */
  finishedBytes = 0;
  readonly #little = new Set<Stream<C>>();
  readonly #much = new Set<Stream<C>>();
  /** Whose turn it is where both lines have somebody. */
  #isTurnOfMuch = false;

  /** Whether a stream could send, as far as its own window goes. */
  get isReady(): boolean {
    return this.#little.size > 0 || this.#much.size > 0;
  }

  /** Adds octets to what waits on `stream`; they are not copied. */
  push(stream: Stream<C>, bytes: Uint8Array): void {
    if (stream.queuedBytes === 0) {
      stream.queue = [];
      stream.queueOffset = 0;
    }
    stream.queue.push(bytes);
    stream.queuedBytes += bytes.length;
    this.bytes += bytes.length;
    this.line(stream);
  }

  /** What waits on `stream` is the end of it: the trailers go behind. */
  finish(stream: Stream<C>, trailers: Stream<C>["trailers"]): void {
    stream.trailers = trailers;
    this.finishedBytes += stream.queuedBytes;
  }

  /** Puts a stream that waits and may send into its line; where it stands there already it keeps its place. */
  line(stream: Stream<C>): void {
    if (stream.queuedBytes === 0 || stream.sendWindow <= 0) return;
    if (stream.queuedBytes > LITTLE_BYTES) {
      this.#little.delete(stream);
      this.#much.add(stream);
    } else if (!this.#much.has(stream)) this.#little.add(stream);
  }

  /** Takes the stream out whose turn it is; `line` puts it back behind the others. undefined when none may send. */
  next(): Stream<C> | undefined {
    for (;;) {
      const isMuch = this.#much.size > 0 && (this.#isTurnOfMuch || this.#little.size === 0);
      const line = isMuch ? this.#much : this.#little;
      const [stream] = line;
      if (stream === undefined) return undefined;
      line.delete(stream);
      // The peer may have shrunk its window since.
      if (stream.sendWindow <= 0) continue;
      this.#isTurnOfMuch = !isMuch;
      return stream;
    }
  }

  /** Moves `length` octets of what waits on `stream` to `out` at `at`. */
  move(stream: Stream<C>, length: number, out: Uint8Array, at: number): void {
    let to = at;
    let done = 0;
    while (to < at + length) {
      const chunk = stream.queue[done]!;
      const take = Math.min(at + length - to, chunk.length - stream.queueOffset);
      out.set(chunk.subarray(stream.queueOffset, stream.queueOffset + take), to);
      to += take;
      stream.queueOffset += take;
      if (stream.queueOffset === chunk.length) {
        stream.queueOffset = 0;
        done++;
        if (stream.ownsQueue) freeBytes(chunk);
      }
    }
    stream.queue.splice(0, done);
    this.#left(stream, length);
  }

  /** Drops what waits on a stream that closed. */
  forget(stream: Stream<C>): void {
    if (stream.queuedBytes === 0) return;
    this.#little.delete(stream);
    this.#much.delete(stream);
    stream.queue = [];
    this.#left(stream, stream.queuedBytes);
  }

  #left(stream: Stream<C>, length: number): void {
    stream.queuedBytes -= length;
    this.bytes -= length;
    if (stream.trailers !== undefined) this.finishedBytes -= length;
  }
}
