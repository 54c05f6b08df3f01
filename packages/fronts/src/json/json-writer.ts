/**
 * Writes a call's responses as JSON. Messages are encoded only as fast as the client reads, and only a limited amount
 * in each turn of the event loop. This class also sets the HTTP status and headers, and ends the response.
 */
import { concatBytes } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { type Header, type PacedTimers, type ResponseStream, respondTo } from "@quorate/http";
import { encodeUtf8 } from "@quorate/proto";
import type { JsonMessage } from "@quorate/protojson";
import { JsonPrinter } from "@quorate/protojson";
import { CallReport, MAX_QUEUED_BYTES, type ResponseWriter } from "../calls/http-call.ts";
import { errorJson, type JsonStyle } from "./json-status.ts";

/** The maximum bytes of JSON in one write, and in one turn of the event loop. */
const PIECE_BYTES = 64 * 1024;
const TURN_BYTES = 256 * 1024;

/** The estimated memory overhead of each queued response. Without it, many small responses would be undercounted. */
const RESPONSE_BYTES = 1024;

const JSON_TYPE: Header = ["Content-Type", "application/json"];
/** Keeps nginx from holding events back. */
const UNBUFFERED: Header = ["X-Accel-Buffering", "no"];

export type JsonWriterOptions = {
  readonly message: JsonMessage;
  /** True for a server-streaming call, whose messages are written one per line. */
  readonly isStream: boolean;
  readonly stream: ResponseStream;
  readonly timers: PacedTimers;
  readonly style: JsonStyle;
  /** Records the call in the gRPC metrics. */
  readonly observer: MethodObserver | undefined;
};

type End = { readonly code: StatusCode; readonly message: string };

export class JsonWriter implements ResponseWriter {
  /** Called when the queued output has been sent, never in the middle of a write. */
  onDrain: () => void = () => {};
  readonly #options: JsonWriterOptions;
  #responses: JsonPrinter[] = [];
  /** Bytes of queued responses that are not yet encoded. */
  #unreadBytes = 0;
  /** The encoded parts of the current line of a streaming response, and their total size. */
  #line: Uint8Array[] = [];
  #lineBytes = 0;
  #hasHead = false;
  /** True while a unary response has been sent only in part. */
  #isPartlySent = false;
  #end: End | undefined = undefined;
  #isClosed = false;
  readonly #report: CallReport;
  #cancelTurn: (() => void) | undefined = undefined;

  constructor(options: JsonWriterOptions) {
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
    // The rest of a failed response is useless, so do not hold it until the client reads again.
    if (code !== StatusCode.OK && this.#isPartlySent && !this.#isClosed) this.#finish(this.#end);
    else this.#send();
  };

  readonly queuedBytes = (): number =>
    this.#unreadBytes + this.#lineBytes + this.#responses.length * RESPONSE_BYTES + this.#options.stream.queuedBytes();

  /** True if producers should stop writing and wait for `onDrain`. A call of `onDrain` is then guaranteed. */
  get isFull(): boolean {
    return this.#cancelTurn !== undefined || this.#options.stream.queuedBytes() >= MAX_QUEUED_BYTES;
  }

  started(): void {
    this.#report.started();
  }

  begin(byteLength: number): void {
    const { message, isStream, style } = this.#options;
    this.#report.sent(byteLength);
    this.#responses.push(new JsonPrinter(message, byteLength, { isLine: isStream, hasText: style.hasText }));
  }

  /** Appends bytes to the message begun last. The caller must not modify them afterwards. */
  more(bytes: Uint8Array): void {
    this.#responses.at(-1)?.push(bytes);
    this.#unreadBytes += bytes.length;
    this.#send();
  }

  /** @param isDue this turn was scheduled for it, so it sends something even if the turn's time is over. */
  drained(isDue = false): void {
    this.#send(isDue);
    if (this.#options.stream.queuedBytes() < MAX_QUEUED_BYTES) this.onDrain();
  }

  drop(): void {
    this.#isClosed = true;
    this.#responses = [];
    this.#line = [];
    this.#cancelTurn?.();
    this.#report.handled(StatusCode.Canceled);
  }

  #send(isDue = false): void {
    if (this.#isClosed || this.#cancelTurn !== undefined) return;
    const { stream, timers } = this.#options;
    let made = 0;
    for (let response = this.#responses[0]; response !== undefined; response = this.#responses[0]) {
      if (stream.queuedBytes() >= MAX_QUEUED_BYTES) return;
      if (made >= TURN_BYTES || ((made > 0 || !isDue) && timers.isOverdue?.())) {
        this.#cancelTurn = timers.nextTurn(() => {
          this.#cancelTurn = undefined;
          this.drained(true);
        });
        return;
      }
      const { unreadBytes } = response;
      const json = response.next(PIECE_BYTES);
      this.#unreadBytes -= unreadBytes - response.unreadBytes;
      if (json.length === 0) break;
      made += json.length;
      if (this.#options.isStream) this.#putLine(json, response.isComplete);
      else this.#put(json, response.isComplete);
      if (this.#isClosed) return;
      if (response.isComplete) this.#responses.shift();
    }
    if (this.#end !== undefined) this.#finish(this.#end);
  }

  /** Writes the next part of a unary response. */
  #put(json: Uint8Array, isLast: boolean): void {
    const { stream, style } = this.#options;
    this.#isPartlySent = !isLast;
    // Send a Content-Length only if the whole response fits in the first write.
    const length: readonly Header[] = isLast ? [["Content-Length", String(json.length)]] : [];
    if (!this.#hasHead) this.#head(200, [JSON_TYPE, ...style.headers, ...length]);
    stream.write(json, isLast);
  }

  /** A line is written whole, as one HTTP chunk: some clients, such as etcd3gw, parse each chunk as a message. */
  #putLine(json: Uint8Array, isLast: boolean): void {
    const { stream, style } = this.#options;
    this.#line.push(json);
    this.#lineBytes += json.length;
    if (!isLast) return;
    const line = this.#line.length === 1 ? json : concatBytes(this.#line);
    this.#line = [];
    this.#lineBytes = 0;
    if (!this.#hasHead) this.#head(200, [JSON_TYPE, UNBUFFERED, ...style.headers]);
    stream.write(line, true);
  }

  #finish({ code, message }: End): void {
    const { isStream, stream, style } = this.#options;
    this.#isClosed = true;
    // Once a unary response has begun, its HTTP status cannot be changed. So report a failure by aborting the stream.
    if (this.#isPartlySent || (code !== StatusCode.OK && this.#hasHead && !isStream)) return stream.abort();
    if (code !== StatusCode.OK) {
      const errorOf = style.streamErrorOf ?? errorJson;
      const line = isStream ? encodeUtf8(`{"error":${errorOf(code, message)}}\n`) : undefined;
      if (line === undefined || !this.#hasHead) {
        const refusal = style.errorResponse(code, message);
        return respondTo(stream, line === undefined ? refusal : { ...refusal, body: line });
      }
      stream.write(line, true);
    } else if (!this.#hasHead) this.#head(200, []);
    stream.end();
  }

  #head(status: number, headers: readonly Header[]): void {
    this.#hasHead = true;
    this.#options.stream.head(status, headers);
  }
}
