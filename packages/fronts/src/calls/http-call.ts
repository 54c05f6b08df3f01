/**
 * A call that came by plain HTTP, in whatever form its answers leave. It waits for room before a large answer is made, and long answers pass
 * through without ever being whole, where what takes them can do with pieces.
 */
import {
  type CallSink,
  type Client,
  MessageCall,
  type ServedMethod,
  type StatusCode as ServiceCode,
} from "@quorate/api";
import type { Cancel, Timers } from "@quorate/base";
import { type RunningWork, StatusCode } from "@quorate/grpc";
import type { AnswerStream } from "@quorate/http";
import { type AnswerRoom, isAdmitted, type Place } from "./response-budget.ts";

/** With so much on its way to the client no more is made for it, and services wait. */
export const MAX_SENT_BYTES: number = 256 * 1024;
/** A response up to this size counts only against the limits of its connection. */
const LITTLE_ANSWER_BYTES = 64 * 1024;
/** Of answers that a client does not take; it is not listened to until it does. */
const MAX_IGNORED_BYTES = 1024 * 1024;
/** A timer cannot wait longer. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** What makes an HTTP answer of a call's responses. */
export interface CallAnswers extends CallSink {
  /** Also for what happens on the way: a deadline. */
  readonly end: (code: StatusCode, message: string) => void;
  /** What was written has gone. */
  onRoom: () => void;
  /** More should wait for `onRoom`. */
  readonly isFull: boolean;
  /** The service gets the call. */
  started(): void;
  /** A response of `byteLength` octets that `more` brings. */
  begin(byteLength: number): void;
  more(bytes: Uint8Array): void;
  /** The client took what was sent. */
  drained(): void;
  /** Nobody waits for answers any more. */
  drop(): void;
}

export type HttpCallOptions = { readonly client: Client; readonly room: AnswerRoom };

export class HttpCall extends MessageCall {
  /** Perhaps requests are taken again. */
  onResume: () => void = () => {};
  #isPaused = false;
  readonly #answers: CallAnswers;
  readonly #room: AnswerRoom;
  /** Of a call with one request. */
  #answer: AnswerStream | undefined = undefined;
  /** Counts the call in the workload of its HTTP/2 connection. */
  #work: RunningWork | undefined = undefined;
  /** Of a large answer. */
  #place: Place | undefined = undefined;
  /** Octets of an answer in slices that are still to come. */
  #bytesLeft = 0;

  constructor(method: ServedMethod, answers: CallAnswers, { client, room }: HttpCallOptions) {
    super(counting(method, answers), answers, { client, maxQueuedBytes: MAX_SENT_BYTES });
    this.#answers = answers;
    this.#room = room;
    answers.onRoom = () => {
      this.drained();
      this.onResume();
    };
  }

  /** The service takes no requests for now, or the client no answers: `take` must wait for `onResume`. */
  get isPaused(): boolean {
    return this.#isPaused || this.queuedBytes > MAX_IGNORED_BYTES;
  }

  override pause(): void {
    this.#isPaused = true;
  }

  override resume(): void {
    this.#isPaused = false;
    this.onResume();
  }

  /**
   * Starts a call with one request when its connection has capacity.
   * @param take hands the request to the call.
   */
  start(answer: AnswerStream, requestBytes: number, take: () => void): void {
    this.#answer = answer;
    if (answer.connection === undefined) return take();
    answer.connection.schedule(requestBytes, (work) => {
      this.#work = work;
      if (!this.isFinished) take();
      // A call that can be cancelled, such as a lock's, may wait for ever and does not count as work.
      if (this.isFinished || this.onCancel !== undefined) work.finish();
    });
  }

  override waitsForRoom(byteLength = 0, again: () => void = () => {}): boolean {
    const answer = this.#answer;
    if (this.isFinished || answer === undefined || this.#place !== undefined) return false;
    if (byteLength <= LITTLE_ANSWER_BYTES) return this.#work?.defersRead(byteLength, again) ?? false;
    this.#place = this.#room.enter(byteLength, {
      connection: answer.connection?.id,
      again,
      // What is still to be encoded counts too: the queue alone may be as long as before, although the client reads.
      unreadBytes: () => (answer.queuedBytes() === 0 ? 0 : answer.queuedBytes() + this.queuedBytes + this.#bytesLeft),
      abort: answer.abort,
    });
    return !isAdmitted(this.#place);
  }

  /** The client took the answer, or is gone. */
  over(): void {
    this.cancel();
    const place = this.#place;
    this.#place = undefined;
    // Any other handler continues, and counts until it responds.
    if (this.onCancel !== undefined || (place !== undefined && !isAdmitted(place))) this.#work?.finish();
    if (place !== undefined) this.#room.leave(place);
  }

  /** Ends the call for a reason of the front. Unlike `fail`, it tells the service, which may hold watches for the call. */
  refuse(code: StatusCode, message: string): void {
    if (this.isFinished) return;
    this.cancel();
    this.#answers.end(code, message);
  }

  override respond(response: unknown): void {
    this.#work?.finish();
    super.respond(response);
  }

  override fail(code: ServiceCode, message: string): void {
    this.#work?.finish();
    super.fail(code, message);
  }

  override respondSliced(byteLength: number): void {
    this.#work?.finish();
    if (this.isFinished) return;
    this.#bytesLeft = byteLength;
    this.#answers.begin(byteLength);
  }

  override writeSlice(bytes: Uint8Array): boolean {
    if (this.isFinished) return false;
    this.#bytesLeft -= bytes.length;
    this.#answers.more(bytes);
    if (this.#bytesLeft > 0) return !this.#answers.isFull;
    this.end();
    return false;
  }

  /** Ends the call where its client does not wait any longer. @param timeoutMs Infinity where it waits for ever. */
  expireAfter(timeoutMs: number, timers: Timers): Cancel {
    if (!Number.isFinite(timeoutMs)) return () => {};
    return timers.after(Math.min(timeoutMs, MAX_TIMER_MS), () => {
      this.refuse(StatusCode.DeadlineExceeded, "context deadline exceeded");
    });
  }
}

/** The method for one call, which counts once its service gets it: what is no request is no call. */
function counting(method: ServedMethod, answers: CallAnswers): ServedMethod {
  const { definition, onRequest, onCall } = method;
  return {
    definition,
    onRequest:
      onRequest &&
      ((request, call) => {
        answers.started();
        onRequest(request, call);
      }),
    onCall:
      onCall &&
      ((call) => {
        answers.started();
        onCall(call);
      }),
  };
}
