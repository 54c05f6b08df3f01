/** The interface to gzip, which node-gzip.ts implements, and the queue that compresses a call's responses in order. */
import { isBytes } from "@quorate/base";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Sender } from "./http2/sender.ts";
import type { Stream } from "./http2/stream.ts";
import type { Status } from "./status.ts";

/** The value of grpc-encoding. */
export const GZIP = "gzip";

/** Compresses and decompresses on another thread. `done` is always called asynchronously, on the event loop. */
export interface Gzip {
  /** Inflates at most `maxBytes` bytes. `done` receives the result, or the status with which the call must fail. */
  inflate(bytes: Uint8Array, maxBytes: number, done: (result: Uint8Array | Status) => void): void;
  deflate(bytes: Uint8Array, done: (compressed: Uint8Array) => void): void;
}

/** Compresses a call's responses one at a time, in order. Like grpc-go, we do so if the request was compressed. */
export class GzipResponses<C> {
  /** Called when the last message and the trailers are queued, or the client is gone. */
  onEnded: (() => void) | undefined = undefined;
  readonly #gzip: Gzip;
  readonly #sender: Sender<C>;
  readonly #stream: Stream<C>;
  /**
   * The messages that wait to be compressed, followed by the trailers. The queue stays short, because each write to a
   * compressed call returns false, which tells the handler to wait.
   */
  #waiting: (Uint8Array | readonly HeaderField[])[] = [];
  #isBusy = false;

  constructor(gzip: Gzip, sender: Sender<C>, stream: Stream<C>) {
    this.#gzip = gzip;
    this.#sender = sender;
    this.#stream = stream;
  }

  /** Bytes that are still to be compressed. */
  get queuedBytes(): number {
    return this.#waiting.reduce((sum, item) => sum + (isBytes(item) ? item.length : 0), 0);
  }

  put(item: Uint8Array | readonly HeaderField[]): void {
    this.#waiting.push(item);
    if (!this.#isBusy) this.#next();
  }

  #next(): void {
    const [item] = this.#waiting;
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
      // An empty message is sent uncompressed.
      if (!this.#stream.isClosed) this.#sender.compressed(this.#stream, bytes, message.length > 0);
      this.#next();
    };
    if (message.length === 0) send(message);
    else this.#gzip.deflate(message, send);
  }

  #end(): void {
    this.#waiting = [];
    this.onEnded?.();
    this.onEnded = undefined;
  }
}
