/**
 * The answers of a call on their way to a client of the JSON gateway. Messages become JSON at the pace at which the client takes them, and no
 * turn makes more than a share of it. It owns the HTTP answer: its status, its head, and how it ends.
 */
import { concatBytes, type Timers } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { type AnswerStream, type HandlerResponse, type Header, respondTo } from "@quorate/http";
import { encodeUtf8 } from "@quorate/proto";
import { CallReport } from "../calls/call-report.ts";
import { type CallAnswers, MAX_SENT_BYTES } from "../calls/http-call.ts";
import { JsonResponse } from "./json-response.ts";
import type { JsonMessage } from "./json-schema.ts";
import { errorJson } from "./json-status.ts";

/** JSON that is handed on at a time, and that one turn makes. */
const PIECE_BYTES = 64 * 1024;
const TURN_BYTES = 256 * 1024;

/** What a response that waits takes besides its octets: of small ones it is nearly all. */
const RESPONSE_BYTES = 1024;

const JSON_TYPE: Header = ["Content-Type", "application/json"];
/** Keeps nginx from holding events back. */
const UNBUFFERED: Header = ["X-Accel-Buffering", "no"];

/** What JSON of a call looks like to its clients. */
export type JsonStyle = {
  /** Bytes that are text stand there as text, and others behind a name that says so. */
  readonly hasText: boolean;
  /** Of an answer that goes well. */
  readonly headers: readonly Header[];
  /** What a call that failed is answered with. */
  readonly refusalOf: (code: StatusCode, message: string) => HandlerResponse;
  /** The JSON of an error in a stream; by default code and message. */
  readonly streamErrorOf?: (code: StatusCode, message: string) => string;
};

export type JsonAnswersOptions = {
  readonly message: JsonMessage;
  /** Each message is a line of its own. */
  readonly isStream: boolean;
  readonly answer: AnswerStream;
  readonly timers: Timers;
  readonly style: JsonStyle;
  /** Told of the call as of one of gRPC. */
  readonly observer: MethodObserver | undefined;
};

type End = { readonly code: StatusCode; readonly message: string };

export class JsonAnswers implements CallAnswers {
  /** What was written has gone. Nobody who writes is told so before they are done. */
  onRoom: () => void = () => {};
  readonly #options: JsonAnswersOptions;
  #responses: JsonResponse[] = [];
  /** Octets of them that are no JSON yet. */
  #unreadBytes = 0;
  /** The pieces of a stream's next line, and their size. */
  #line: Uint8Array[] = [];
  #lineBytes = 0;
  #hasHead = false;
  /** A piece of the first response was sent. */
  #isInside = false;
  #end: End | undefined = undefined;
  #isOver = false;
  readonly #report: CallReport;
  #cancelTurn: (() => void) | undefined = undefined;

  constructor(options: JsonAnswersOptions) {
    this.#options = options;
    this.#report = new CallReport(options.observer);
  }

  readonly message = (bytes: Uint8Array): void => {
    this.begin(bytes.length);
    this.more(bytes);
  };

  readonly end = (code: StatusCode, message: string): void => {
    if (this.#end !== undefined) return;
    this.#end = { code, message };
    this.#report.handled(code);
    this.#send();
  };

  readonly queuedBytes = (): number =>
    this.#unreadBytes + this.#lineBytes + this.#responses.length * RESPONSE_BYTES + this.#options.answer.queuedBytes();

  /** More should wait for `onRoom`, which is called in time. */
  get isFull(): boolean {
    return this.#cancelTurn !== undefined || this.#options.answer.queuedBytes() >= MAX_SENT_BYTES;
  }

  started(): void {
    this.#report.started();
  }

  begin(byteLength: number): void {
    const { message, isStream, style } = this.#options;
    this.#report.sent(byteLength);
    this.#responses.push(new JsonResponse(message, byteLength, { isLine: isStream, hasText: style.hasText }));
  }

  /** The next octets of the message that was begun last; they must not change any more. */
  more(bytes: Uint8Array): void {
    this.#responses.at(-1)?.push(bytes);
    this.#unreadBytes += bytes.length;
    this.#send();
  }

  drained(): void {
    this.#send();
    if (this.#options.answer.queuedBytes() < MAX_SENT_BYTES) this.onRoom();
  }

  drop(): void {
    this.#isOver = true;
    this.#responses = [];
    this.#line = [];
    this.#cancelTurn?.();
    this.#report.handled(StatusCode.Canceled);
  }

  #send(): void {
    if (this.#isOver || this.#cancelTurn !== undefined) return;
    const { answer, timers } = this.#options;
    let made = 0;
    for (let response = this.#responses[0]; response !== undefined; response = this.#responses[0]) {
      if (answer.queuedBytes() >= MAX_SENT_BYTES) return;
      if (made >= TURN_BYTES) {
        this.#cancelTurn = timers.nextTurn(() => {
          this.#cancelTurn = undefined;
          this.drained();
        });
        return;
      }
      const { unreadBytes } = response;
      const json = response.next(PIECE_BYTES);
      this.#unreadBytes -= unreadBytes - response.unreadBytes;
      if (json.length === 0) break;
      made += json.length;
      if (this.#options.isStream) this.#putLine(json, response.isWhole);
      else this.#put(json, response.isWhole);
      if (this.#isOver) return;
      if (response.isWhole) this.#responses.shift();
    }
    if (this.#end !== undefined) this.#finish(this.#end);
  }

  /** A piece of a message. */
  #put(json: Uint8Array, isLast: boolean): void {
    const { answer, style } = this.#options;
    this.#isInside = !isLast;
    // A short answer has its length in front of it.
    const length: readonly Header[] = isLast ? [["Content-Length", String(json.length)]] : [];
    if (!this.#hasHead) this.#head(200, [JSON_TYPE, ...style.headers, ...length]);
    answer.write(json, isLast);
  }

  /** A line is written whole, as one HTTP chunk: some clients, such as etcd3gw, parse each chunk as a message. */
  #putLine(json: Uint8Array, isLast: boolean): void {
    const { answer, style } = this.#options;
    this.#line.push(json);
    this.#lineBytes += json.length;
    if (!isLast) return;
    const line = this.#line.length === 1 ? json : concatBytes(this.#line);
    this.#line = [];
    this.#lineBytes = 0;
    if (!this.#hasHead) this.#head(200, [JSON_TYPE, UNBUFFERED, ...style.headers]);
    answer.write(line, true);
  }

  #finish({ code, message }: End): void {
    const { isStream, answer, style } = this.#options;
    this.#isOver = true;
    // An answer that was begun cannot take back its status.
    if (this.#isInside || (code !== StatusCode.OK && this.#hasHead && !isStream)) return answer.abort();
    if (code !== StatusCode.OK) {
      const errorOf = style.streamErrorOf ?? errorJson;
      const line = isStream ? encodeUtf8(`{"error":${errorOf(code, message)}}\n`) : undefined;
      if (line === undefined || !this.#hasHead) {
        const refusal = style.refusalOf(code, message);
        return respondTo(answer, line === undefined ? refusal : { ...refusal, body: line });
      }
      answer.write(line, true);
    } else if (!this.#hasHead) this.#head(200, []);
    answer.end();
  }

  #head(status: number, headers: readonly Header[]): void {
    this.#hasHead = true;
    this.#options.answer.head(status, headers);
  }
}
