/**
 * What the JSON gateway does with the body of a request: one value for most methods, any number of them, while they arrive, for those whose
 * clients stream. JSON that is none ends a stream of requests, and the answers go on: so does etcd.
 */
import { StatusCode } from "@quorate/api";
import { type Cancel, EMPTY_BYTES, hasCode, type Timers } from "@quorate/base";
import type { AnswerStream, BodyTaker } from "@quorate/http";
import type { HttpCall } from "../calls/http-call.ts";
import { JsonError } from "./json-error.ts";
import { JsonValues } from "./json-values.ts";

/** Requests of a stream that are served in one turn. */
const TURN_REQUESTS = 64;
/** Of a body, before more of it is read. */
const MAX_UNREAD_BYTES = 64 * 1024;
/** A single request is whole by then; streams of them have all the time. */
export const REQUEST_TIMEOUT_MS = 60_000;

export type IntakeDeps = {
  readonly answer: AnswerStream;
  readonly timers: Timers;
  /** Of one value. */
  readonly maxJsonBytes: number;
};

export type Intake = Pick<BodyTaker, "data" | "end" | "over">;

/** Takes the first value, or that there is none; what follows it is ignored. */
export class OneRequest implements Intake {
  readonly #call: HttpCall;
  readonly #answer: AnswerStream;
  /** Undefined when no more is read. */
  #values: JsonValues | undefined;
  readonly #stopWaiting: Cancel;
  #receivedBytes = 0;

  constructor(call: HttpCall, { answer, timers, maxJsonBytes }: IntakeDeps) {
    this.#call = call;
    this.#answer = answer;
    this.#values = new JsonValues(maxJsonBytes);
    this.#stopWaiting = timers.after(REQUEST_TIMEOUT_MS, answer.abort);
  }

  readonly data = (chunk: Uint8Array): void => {
    if (this.#values === undefined) return;
    this.#values.push(chunk);
    this.#receivedBytes += chunk.length;
    this.#answer.connection?.hold(this.#receivedBytes);
    this.#read(false);
  };

  readonly end = (): void => this.#read(true);

  readonly over = (): void => {
    this.#values = undefined;
    this.#stopWaiting();
  };

  #read(isLast: boolean): void {
    const values = this.#values;
    if (values === undefined) return;
    this.#orRefuse(() => {
      const request = values.next(isLast) ?? (isLast ? EMPTY_BYTES : undefined);
      if (request === undefined) return;
      this.over();
      this.#call.start(this.#answer, request.length, () => this.#orRefuse(() => this.#call.take(request)));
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

/** Takes one value after the other, as fast as the service does, and a share in each turn. */
export class ManyRequests implements Intake {
  readonly #call: HttpCall;
  readonly #deps: IntakeDeps;
  readonly #values: JsonValues;
  #hasEnd = false;
  #isOver = false;
  #isReading = false;
  /** The body is held up: too much of it waits here. */
  #isHeld = false;
  /** Requests of this turn. */
  #turnRequests = 0;

  constructor(call: HttpCall, deps: IntakeDeps) {
    this.#call = call;
    this.#deps = deps;
    this.#values = new JsonValues(deps.maxJsonBytes);
    deps.answer.connection?.streamBody();
    call.onResume = () => this.#read();
  }

  readonly data = (chunk: Uint8Array): void => {
    if (this.#isOver) return;
    this.#values.push(chunk);
    this.#read();
  };

  readonly end = (): void => {
    this.#hasEnd = true;
    this.#read();
  };

  readonly over = (): void => {
    this.#isOver = true;
  };

  #read(): void {
    // A service that takes requests again may say so while it is given one.
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (!this.#isOver && !this.#call.isPaused && this.#turnRequests < TURN_REQUESTS && this.#readOne());
    } catch (error) {
      if (hasCode(error, "BadJson")) this.#finish();
      else refuse(this.#call, error);
    } finally {
      this.#isReading = false;
    }
    const isFull = !this.#isOver && this.#values.unreadBytes > MAX_UNREAD_BYTES;
    if (isFull === this.#isHeld) return;
    this.#isHeld = isFull;
    if (isFull) this.#deps.answer.pause();
    else this.#deps.answer.resume();
  }

  /** @returns false where there is none. */
  #readOne(): boolean {
    const request = this.#values.next(this.#hasEnd);
    if (request === undefined) {
      if (this.#hasEnd) this.#finish();
      return false;
    }
    if (this.#turnRequests++ === 0) this.#deps.timers.nextTurn(() => this.#nextTurn());
    this.#call.take(request);
    return !this.#call.isFinished;
  }

  #nextTurn(): void {
    this.#turnRequests = 0;
    this.#read();
  }

  #finish(): void {
    this.#isOver = true;
    this.#call.takeEnd();
  }
}

/** Ends the call for a fault of its request. */
function refuse(call: HttpCall, error: unknown): void {
  if (!(error instanceof JsonError)) throw error;
  call.refuse(error.code === "TooLarge" ? StatusCode.ResourceExhausted : StatusCode.InvalidArgument, error.message);
}
