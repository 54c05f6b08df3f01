/**
 * Reads request bodies for the JSON gateway. Most methods take one JSON value. A client-streaming method takes a
 * sequence of values. As in etcd, malformed JSON ends such a sequence, but the call can still send responses.
 */

import { StatusCode } from "@quorate/api";
import { type Cancel, EMPTY_BYTES, hasCode, type Timers } from "@quorate/base";
import type { ResponseStream, StreamListener } from "@quorate/http";
import { JsonError, JsonValues } from "@quorate/protojson";
import { abortStalledBody } from "../calls/body-timeout.ts";
import type { HttpCall } from "../calls/http-call.ts";

/** A stream's first request is served at once. Those that follow it closely are served in batches, in later turns. */
const TURN_REQUESTS = 64;
/** Reading pauses above this many buffered bytes. */
const MAX_UNREAD_BYTES = 64 * 1024;

export type BodyReaderDeps = {
  readonly stream: ResponseStream;
  readonly timers: Timers;
  /** The size limit of one value. */
  readonly maxJsonBytes: number;
};

export type BodyReader = Pick<StreamListener, "data" | "end" | "over">;

/** Reads the body's first JSON value as the request, and ignores the rest. An empty body is an empty request. */
export class UnaryBodyReader implements BodyReader {
  readonly #call: HttpCall;
  readonly #stream: ResponseStream;
  /** The parser of the body. It is undefined once reading has finished. */
  #values: JsonValues | undefined;
  readonly #cancelTimeout: Cancel;
  #receivedBytes = 0;

  constructor(call: HttpCall, { stream, timers, maxJsonBytes }: BodyReaderDeps) {
    this.#call = call;
    this.#stream = stream;
    this.#values = new JsonValues(maxJsonBytes);
    this.#cancelTimeout = abortStalledBody(timers, () => this.#receivedBytes, stream.abort);
  }

  readonly data = (chunk: Uint8Array): void => {
    if (this.#values === undefined) return;
    this.#values.push(chunk);
    this.#receivedBytes += chunk.length;
    this.#read(false);
    if (this.#values !== undefined) this.#stream.memory?.hold(this.#values.heldBytes);
  };

  readonly end = (): void => this.#read(true);

  readonly over = (): void => {
    this.#values = undefined;
    this.#cancelTimeout();
  };

  #read(isLast: boolean): void {
    const values = this.#values;
    if (values === undefined) return;
    this.#orRefuse(() => {
      const request = values.next(isLast) ?? (isLast ? EMPTY_BYTES : undefined);
      if (request === undefined) return;
      this.over();
      this.#call.start(request.length, () => this.#orRefuse(() => this.#call.take(request)));
    });
  }

  #orRefuse(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.over();
      refuse(this.#call, error);
    }
  }
}

/** Reads a stream of JSON requests as fast as the service accepts them, and regularly yields to the event loop. */
export class StreamBodyReader implements BodyReader {
  readonly #call: HttpCall;
  readonly #deps: BodyReaderDeps;
  readonly #values: JsonValues;
  #hasEnd = false;
  #isClosed = false;
  #isReading = false;
  /** True while reading of the body is paused because too much of it is buffered. */
  #isHeld = false;
  /** How many more requests may be served now. While it is 0, a later turn is scheduled. */
  #requestsLeft = 1;

  constructor(call: HttpCall, deps: BodyReaderDeps) {
    this.#call = call;
    this.#deps = deps;
    this.#values = new JsonValues(deps.maxJsonBytes);
    deps.stream.connection?.streamBody();
    call.onResume = () => this.#read();
  }

  readonly data = (chunk: Uint8Array): void => {
    if (this.#isClosed) return;
    this.#values.push(chunk);
    this.#read();
  };

  readonly end = (): void => {
    this.#hasEnd = true;
    this.#read();
  };

  readonly over = (): void => {
    this.#isClosed = true;
  };

  #read(): void {
    // Prevent reentry: a service may resume the call from within `take`, which calls this method again.
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (!this.#isClosed && !this.#call.isPaused && this.#requestsLeft > 0 && this.#readOne());
    } catch (error) {
      if (hasCode(error, "BadJson")) this.#finish();
      else refuse(this.#call, error);
    } finally {
      this.#isReading = false;
    }
    this.#deps.stream.memory?.hold(this.#isClosed ? 0 : this.#values.heldBytes);
    const isFull = !this.#isClosed && this.#values.unreadBytes > MAX_UNREAD_BYTES;
    if (isFull === this.#isHeld) return;
    this.#isHeld = isFull;
    if (isFull) this.#deps.stream.pause();
    else this.#deps.stream.resume();
  }

  /** Passes the next request to the call. Returns false if no request is available, or if the call has finished. */
  #readOne(): boolean {
    const request = this.#values.next(this.#hasEnd);
    if (request === undefined) {
      if (this.#hasEnd) this.#finish();
      return false;
    }
    if (--this.#requestsLeft === 0) this.#deps.timers.nextTurn(() => this.#nextTurn());
    this.#call.take(request);
    return !this.#call.isFinished;
  }

  #nextTurn(): void {
    this.#requestsLeft = TURN_REQUESTS;
    this.#read();
    this.#requestsLeft = Math.min(this.#requestsLeft, 1);
  }

  #finish(): void {
    this.#isClosed = true;
    this.#call.takeEnd();
  }
}

/** Ends the call because its request is invalid. */
function refuse(call: HttpCall, error: unknown): void {
  if (!(error instanceof JsonError)) throw error;
  const isTooLarge = error.code === "TooLarge";
  // The parser's message may quote the request, which can hold a password.
  call.reportFailure(isTooLarge ? error.message : "malformed JSON request");
  call.refuse(isTooLarge ? StatusCode.ResourceExhausted : StatusCode.InvalidArgument, error.message);
}
