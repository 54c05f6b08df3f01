/** The queue that compresses a call's responses in order. */
import { isBytes, RingQueue } from "@quorate/base";
import type { DropJob, GzipQueue } from "./gzip-queue.ts";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Sender } from "./http2/sender.ts";
import type { Stream } from "./http2/stream.ts";

/** The value of grpc-encoding. */
export const GZIP = "gzip";

/** The memory overhead of a queued message. Without it, many tiny responses would be undercounted. */
const MESSAGE_BYTES = 256;

/** Compresses a call's responses one at a time, in order. Like grpc-go, we do so if the request was compressed. */
export class GzipResponses<C> {
  /** Called when the last message and the trailers are queued, or the client is gone. */
  onEnded: (() => void) | undefined = undefined;
  readonly #gzip: GzipQueue;
  readonly #sender: Sender<C>;
  readonly #stream: Stream<C>;
  /**
   * The messages that wait to be compressed, followed by the trailers. The queue stays short, because each write to a
   * compressed call returns false, which tells the handler to wait, and the call stops reading requests if
   * `queuedBytes` is high.
   */
  readonly #waiting = new RingQueue<Uint8Array | readonly HeaderField[]>(Number.MAX_SAFE_INTEGER);
  #queuedBytes = 0;
  #isBusy = false;
  #dropJob: DropJob | undefined;

  constructor(gzip: GzipQueue, sender: Sender<C>, stream: Stream<C>) {
    this.#gzip = gzip;
    this.#sender = sender;
    this.#stream = stream;
  }

  /** The memory of the messages that are still to be compressed. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  put(item: Uint8Array | readonly HeaderField[]): void {
    this.#waiting.push(item);
    if (isBytes(item)) this.#queuedBytes += item.length + MESSAGE_BYTES;
    if (!this.#isBusy) this.#next();
  }

  /** Call it when the stream has closed, so that nothing more is compressed for it. */
  close(): void {
    if (this.#dropJob?.() !== true) return;
    this.#isBusy = false;
    this.#end();
  }

  #next(): void {
    const item = this.#waiting.peek();
    if (this.#stream.isClosed) this.#end();
    else if (isBytes(item)) this.#compress(item);
    else if (item !== undefined) {
      this.#sender.end(this.#stream, item);
      this.#end();
    }
  }

  #compress(message: Uint8Array): void {
    this.#isBusy = true;
    const send = (bytes: Uint8Array): void => {
      this.#isBusy = false;
      this.#waiting.shift();
      this.#queuedBytes -= message.length + MESSAGE_BYTES;
      // An empty message is sent uncompressed.
      if (!this.#stream.isClosed) this.#sender.compressed(this.#stream, bytes, message.length > 0);
      this.#next();
    };
    if (message.length === 0) send(message);
    else this.#dropJob = this.#gzip.deflate(message, send);
  }

  #end(): void {
    this.#waiting.drain();
    this.#queuedBytes = 0;
    this.onEnded?.();
    this.onEnded = undefined;
  }
}
