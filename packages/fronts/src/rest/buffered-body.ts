/** Buffers a request body that is needed whole, with limits on time and size. */

import { type Cancel, EMPTY_BYTES, type Timers } from "@quorate/base";
import type { ResponseStream } from "@quorate/http";
import { abortStalledBody } from "../calls/body-timeout.ts";
import type { BodyReader } from "../json/json-body.ts";

/**
 * How much of an oversized body is read and discarded before it is rejected. Many clients, and nearly all HTTP/2
 * clients, miss a response that arrives while they are still sending.
 */
const MAX_DISCARDED_BYTES = 64 * 1024 * 1024;

export type BufferedBodyOptions = {
  readonly stream: ResponseStream;
  readonly timers: Timers;
  readonly maxBytes: number;
  /** Receives undefined if the body is too large. */
  readonly onBody: (body: Uint8Array | undefined) => void;
};

export class BufferedBody implements BodyReader {
  readonly #options: BufferedBodyOptions;
  readonly #cancelTimeout: Cancel;
  /** Chunks are copied into one buffer. A list of chunks would waste memory if the body arrived one byte at a time. */
  #buffer: Uint8Array = EMPTY_BYTES;
  #size = 0;
  #isClosed = false;

  constructor(options: BufferedBodyOptions) {
    this.#options = options;
    this.#cancelTimeout = abortStalledBody(options.timers, () => this.#size, options.stream.abort);
  }

  readonly data = (chunk: Uint8Array): void => {
    if (this.#isClosed) return;
    this.#size += chunk.length;
    if (!this.#isTooLarge) this.#append(chunk);
    else if (this.#size <= MAX_DISCARDED_BYTES) this.#keep(EMPTY_BYTES);
    else this.#done(undefined);
  };

  readonly end = (): void => {
    if (!this.#isClosed) this.#done(this.#isTooLarge ? undefined : this.#buffer.subarray(0, this.#size));
  };

  readonly over = (): void => {
    this.#isClosed = true;
    this.#buffer = EMPTY_BYTES;
    this.#cancelTimeout();
  };

  get #isTooLarge(): boolean {
    return this.#size > this.#options.maxBytes;
  }

  /** Appends a chunk to the buffer. The caller has already added its length to `#size`. */
  #append(chunk: Uint8Array): void {
    if (this.#size === chunk.length) return this.#keep(chunk);
    if (this.#size > this.#buffer.length) {
      const larger = new Uint8Array(Math.min(2 * this.#size, this.#options.maxBytes));
      larger.set(this.#buffer);
      this.#keep(larger);
    }
    this.#buffer.set(chunk, this.#size - chunk.length);
  }

  #keep(buffer: Uint8Array): void {
    this.#buffer = buffer;
    this.#options.stream.memory?.hold(buffer.length);
  }

  #done(body: Uint8Array | undefined): void {
    this.over();
    this.#options.onBody(body);
  }
}
