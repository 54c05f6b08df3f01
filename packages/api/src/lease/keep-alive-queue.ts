/**
 * Keeps the responses of one keep-alive stream in request order, although the renewals run concurrently. When too many
 * requests are pending, the queue pauses the stream. It never fails a request.
 */
import type { Call } from "../call/call.ts";

/** The stream is paused when this many requests wait. */
export const MAX_READ_AHEAD = 256;

type Stream = Pick<Call<never, unknown>, "isFinished" | "pause" | "resume" | "end">;
/** Writes a response, or fails the call. */
type Respond = () => void;
type Slot = { respond: Respond | undefined };

export class KeepAliveQueue {
  readonly #call: Stream;
  readonly #slots: Slot[] = [];
  #isPaused = false;
  #isEnding = false;

  constructor(call: Stream) {
    this.#call = call;
  }

  /**
   * Reserves a place for a request's response, and returns a function that fills the place. The response is sent after
   * all earlier responses.
   */
  add(): (respond: Respond) => void {
    const slot: Slot = { respond: undefined };
    if (this.#slots.push(slot) >= MAX_READ_AHEAD) this.pause();
    return (respond) => {
      slot.respond = respond;
      this.#drain();
    };
  }

  /** Stops reading until every pending request has its response. */
  pause(): void {
    this.#isPaused = true;
    this.#call.pause();
  }

  /** The client has sent its last request: the call ends after the last response. */
  end(): void {
    this.#isEnding = true;
    this.#drain();
  }

  #drain(): void {
    const slots = this.#slots;
    while (!this.#call.isFinished && slots[0]?.respond !== undefined) slots.shift()?.respond?.();
    if (slots.length > 0 || this.#call.isFinished) return;
    if (this.#isEnding) return this.#call.end();
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#call.resume();
  }
}
