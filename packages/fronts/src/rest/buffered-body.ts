/** The body of a request that is needed whole, in bounded time and size. */
import { type Cancel, EMPTY_BYTES, type Timers } from "@quorate/base";
import type { AnswerStream } from "@quorate/http";
import { type Intake, REQUEST_TIMEOUT_MS } from "../json/json-body.ts";

/**
 * Of a body that is too large, before it is refused: many clients miss an answer that comes while they still send, by HTTP/2 nearly all. Nothing
 * of it is kept.
 */
const MAX_DISCARDED_BYTES = 64 * 1024 * 1024;

export type WholeBodyOptions = {
  readonly answer: AnswerStream;
  readonly timers: Timers;
  readonly maxBytes: number;
  /** Undefined where it is too large. */
  readonly onBody: (body: Uint8Array | undefined) => void;
};

export class WholeBody implements Intake {
  readonly #options: WholeBodyOptions;
  readonly #stopWaiting: Cancel;
  /** One buffer, because a body may arrive one byte at a time. */
  #buffer: Uint8Array = EMPTY_BYTES;
  #size = 0;
  #isOver = false;

  constructor(options: WholeBodyOptions) {
    this.#options = options;
    this.#stopWaiting = options.timers.after(REQUEST_TIMEOUT_MS, options.answer.abort);
  }

  readonly data = (chunk: Uint8Array): void => {
    if (this.#isOver) return;
    this.#size += chunk.length;
    if (!this.#isTooLarge) this.#append(chunk);
    else if (this.#size <= MAX_DISCARDED_BYTES) this.#keep(EMPTY_BYTES);
    else this.#done(undefined);
  };

  readonly end = (): void => {
    if (!this.#isOver) this.#done(this.#isTooLarge ? undefined : this.#buffer.subarray(0, this.#size));
  };

  readonly over = (): void => {
    this.#isOver = true;
    this.#buffer = EMPTY_BYTES;
    this.#stopWaiting();
  };

  get #isTooLarge(): boolean {
    return this.#size > this.#options.maxBytes;
  }

  /** `#size` includes the chunk already. */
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
    this.#options.answer.connection?.hold(buffer.length);
  }

  #done(body: Uint8Array | undefined): void {
    this.over();
    this.#options.onBody(body);
  }
}
