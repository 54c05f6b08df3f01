/**
 * Decides which stream of a connection sends next. One queue holds the streams with little data, such as a put's
 * response or a watch event. Another queue holds the streams with much data, such as a large read. The queues take
 * turns frame by frame, so a small response never waits for a large response to end.
 *
 * A stream whose window is used up leaves its queue until the window opens. Large responses are queued by reference,
 * and this file does not limit their size. On a server, unread-responses.ts does.
 */
import { ChunkQueue, freeBytes } from "@quorate/base";
import type { Stream } from "./stream.ts";

/** One frame's payload. A stream with no more than this queued counts as small. */
const SMALL_BYTES = 16 * 1024;

export class SendQueue<C> {
  /** The total of the bytes queued on all streams. */
  bytes = 0;
  readonly #small = new Set<Stream<C>>();
  readonly #large = new Set<Stream<C>>();
  /** Which queue is next if neither is empty. */
  #isLargeNext = false;

  /** Whether some stream has both queued data and stream window. The connection's window is not considered. */
  get isReady(): boolean {
    return this.#small.size > 0 || this.#large.size > 0;
  }

  /** Appends `bytes` to the queue of `stream`. They must not change afterwards. */
  push(stream: Stream<C>, bytes: Uint8Array): void {
    stream.queue ??= new ChunkQueue();
    stream.queue.push(bytes);
    stream.queuedBytes += bytes.length;
    this.bytes += bytes.length;
    this.schedule(stream);
  }

  /** Schedules a stream that has queued data and an open send window. Scheduling it again does not reset its turn. */
  schedule(stream: Stream<C>): void {
    if (stream.queuedBytes === 0 || stream.sendWindow <= 0) return;
    if (stream.queuedBytes > SMALL_BYTES) {
      this.#small.delete(stream);
      this.#large.add(stream);
    } else if (!this.#large.has(stream)) this.#small.add(stream);
  }

  /** Dequeues the next stream, which `schedule` can append again. Returns undefined if no stream can send. */
  next(): Stream<C> | undefined {
    for (;;) {
      const isLarge = this.#large.size > 0 && (this.#isLargeNext || this.#small.size === 0);
      const line = isLarge ? this.#large : this.#small;
      const [stream] = line;
      if (stream === undefined) return undefined;
      line.delete(stream);
      // The peer may have shrunk the window after the stream was queued.
      if (stream.sendWindow <= 0) continue;
      this.#isLargeNext = !isLarge;
      return stream;
    }
  }

  /** Moves the first `length` queued bytes of `stream` into `out` at offset `at`. */
  move(stream: Stream<C>, length: number, out: Uint8Array, at: number): void {
    let to = at;
    const queue = stream.queue!;
    while (to < at + length) {
      const chunk = queue.peek()!;
      const take = Math.min(at + length - to, chunk.length - stream.queueOffset);
      out.set(chunk.subarray(stream.queueOffset, stream.queueOffset + take), to);
      to += take;
      stream.queueOffset += take;
      if (stream.queueOffset === chunk.length) {
        stream.queueOffset = 0;
        queue.shift();
        if (stream.ownsQueue) freeBytes(chunk);
      }
    }
    this.#left(stream, length);
  }

  /** Drops the queued data of a closed stream. */
  forget(stream: Stream<C>): void {
    if (stream.queuedBytes === 0) return;
    this.#small.delete(stream);
    this.#large.delete(stream);
    stream.queue = undefined;
    stream.queueOffset = 0;
    this.#left(stream, stream.queuedBytes);
  }

  #left(stream: Stream<C>, length: number): void {
    stream.queuedBytes -= length;
    this.bytes -= length;
  }
}
