/** The pure part of message compression: the port that the host provides, and a call's compressed responses. */
import { isBytes } from "@quorate/base";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Sender } from "./http2/sender.ts";
import type { Stream } from "./http2/stream.ts";
import type { Status } from "./status.ts";

/** The value of grpc-encoding. */
export const GZIP = "gzip";

/** Works off the event loop, and calls `done` on it asynchronously. */
export interface Gzip {
  /** @param done receives the inflated bytes, or the call's error. At most `maxBytes` are ever inflated. */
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
  /** Messages, then the trailers. The writer was told to wait after the first. */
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
      // An empty message stays as it is.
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
