/**
 * The requests of one keep-alive stream. They are served one at a time, so responses keep their order, but read ahead,
 * so that one confirmation of leadership covers all that have arrived.
 */
import type { Call } from "../call/call.ts";

/** The stream is paused when this many requests wait. */
export const MAX_READ_AHEAD = 256;

type Stream = Pick<Call<never, unknown>, "isFinished" | "pause" | "resume" | "end">;

export class KeepAliveQueue<T> {
  readonly #call: Stream;
  readonly #serve: (request: T, served: () => void) => void;
  readonly #requests: T[] = [];
  #isServing = false;
  #isDraining = false;
  #isPaused = false;
  #isEnding = false;

  /** @param serve calls `served`, at once or later, unless it fails the call. */
  constructor(call: Stream, serve: (request: T, served: () => void) => void) {
    this.#call = call;
    this.#serve = serve;
  }

  add(request: T): void {
    this.#requests.push(request);
    if (this.#requests.length >= MAX_READ_AHEAD) {
      this.#isPaused = true;
      this.#call.pause();
    }
    this.#drain();
  }

  /** The client has sent its last request: the call ends after the last response. */
  end(): void {
    this.#isEnding = true;
    this.#drain();
  }

  readonly #served = (): void => {
    this.#isServing = false;
    this.#drain();
  };

  #drain(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    while (!this.#isServing && !this.#call.isFinished && this.#requests.length > 0) {
      this.#isServing = true;
      this.#serve(this.#requests.shift()!, this.#served);
    }
    this.#isDraining = false;
    if (this.#isServing || this.#call.isFinished) return;
    if (this.#isEnding) return this.#call.end();
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#call.resume();
  }
}
