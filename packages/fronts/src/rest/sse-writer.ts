/** Writes the responses of a watch as server-sent events. Owns the HTTP response. */
import { type Cancel, concatBytes, type Timers } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { type Header, type ResponseStream, respondTo } from "@quorate/http";
import { decodeWatchResponse, type WatchResponse } from "@quorate/proto";
import { CallReport, MAX_QUEUED_BYTES, type ResponseWriter } from "../calls/http-call.ts";
import { compactedEvent, encodeEvents, resumeId } from "./rest-events.ts";
import { restFailure } from "./rest-status.ts";

const HEADERS: readonly Header[] = [
  ["Content-Type", "text/event-stream"],
  ["Cache-Control", "no-store"],
  // Keeps nginx from buffering events.
  ["X-Accel-Buffering", "no"],
];

/** Bytes encoded and written in one turn. An event is never split. */
const TURN_BYTES = 64 * 1024;

/** A rejected watch carries its status only as text, in Go's format. */
const REFUSAL = /^rpc error: code = (\w+) desc = (.*)$/;

export type SseWriterOptions = {
  readonly stream: ResponseStream;
  readonly timers: Timers;
  /** The first requested revision; 0 for the next one. */
  readonly startRevision: number;
  readonly observer: MethodObserver | undefined;
  /** Called before each response is accepted. If it returns false, it has ended the call. */
  readonly isPermitted: () => boolean;
  /** For HEAD: the response ends after its headers. */
  readonly isHeadOnly: boolean;
};

/** A response that has not been written completely. */
type Pending = { readonly pieces: Iterator<Uint8Array, void>; readonly byteLength: number };

export class SseWriter implements ResponseWriter {
  onDrain: () => void = () => {};
  readonly isFull = false;
  readonly #options: SseWriterOptions;
  readonly #report: CallReport;
  #pending: Pending[] = [];
  #pendingBytes = 0;
  #cancelTurn: Cancel | undefined = undefined;
  #afterPending: () => void = () => {};
  #hasHead = false;
  #isClosed = false;

  constructor(options: SseWriterOptions) {
    this.#options = options;
    this.#report = new CallReport(options.observer);
  }

  readonly queuedBytes = (): number => this.#pendingBytes + this.#options.stream.queuedBytes();

  readonly message = (bytes: Uint8Array): void => {
    if (this.#isClosed || !this.#options.isPermitted()) return;
    this.#report.sent(bytes.length);
    const response = decodeWatchResponse(bytes);
    if (response.canceled) this.#cancelled(response);
    else if (response.created) this.#begin(response);
    else if (response.events.length > 0) this.#enqueue(encodeEvents(response), bytes.length);
    else this.#write(resumeId(response.header?.revision ?? 0));
  };

  readonly end = (code: StatusCode, message: string): void => {
    if (this.#isClosed) return;
    this.#close();
    this.#report.handled(code);
    const { stream } = this.#options;
    // A client that was already streaming reconnects, and gets the error then.
    if (this.#hasHead) stream.end();
    else respondTo(stream, restFailure(code, message));
  };

  started(): void {
    this.#report.started();
  }

  /** Watch responses are never sliced. */
  begin(): void {}
  more(): void {}

  drained(): void {
    this.#send();
    if (this.queuedBytes() < MAX_QUEUED_BYTES) this.onDrain();
  }

  drop(): void {
    this.#close();
    this.#report.handled(StatusCode.Canceled);
  }

  /** Sends the resume position at once: the client may lose its connection before the first event. */
  #begin({ header }: WatchResponse): void {
    const { stream, startRevision, isHeadOnly } = this.#options;
    this.#hasHead = true;
    stream.head(200, HEADERS);
    if (isHeadOnly) return this.#endSoon(StatusCode.OK, "");
    this.#write(resumeId(startRevision > 0 ? startRevision - 1 : (header?.revision ?? 0)));
  }

  #cancelled({ compactRevision, cancelReason }: WatchResponse): void {
    if (compactRevision > 0) this.#write(compactedEvent(compactRevision));
    const [, name = "", reason = cancelReason] = REFUSAL.exec(cancelReason) ?? [];
    const code = Object.entries(StatusCode).find(([known]) => known === name)?.[1] ?? StatusCode.Unknown;
    this.#endSoon(code, reason);
  }

  /** The service is in the middle of a write, so the call ends in a later turn, after what is pending. */
  #endSoon(code: StatusCode, message: string): void {
    this.#afterPending = () => this.#options.timers.nextTurn(() => this.end(code, message));
    this.#send();
  }

  #write(bytes: Uint8Array): void {
    this.#enqueue([bytes].values(), bytes.length);
  }

  #enqueue(pieces: Pending["pieces"], byteLength: number): void {
    this.#pending.push({ pieces, byteLength });
    this.#pendingBytes += byteLength;
    this.#send();
  }

  /** A revision may have any number of events, so they are encoded as the client reads, a bounded amount per turn. */
  #send(): void {
    const { stream, timers } = this.#options;
    if (this.#isClosed || this.#cancelTurn !== undefined || stream.queuedBytes() >= MAX_QUEUED_BYTES) return;
    const pieces = this.#takePieces();
    if (pieces.length > 0) stream.write(concatBytes(pieces), true);
    if (this.#pending.length === 0) return this.#afterPending();
    this.#cancelTurn = timers.nextTurn(() => {
      this.#cancelTurn = undefined;
      this.drained();
    });
  }

  #takePieces(): Uint8Array[] {
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for (let first = this.#pending[0]; first !== undefined && bytes < TURN_BYTES; first = this.#pending[0]) {
      const piece = first.pieces.next();
      if (piece.done === true) {
        this.#pending.shift();
        this.#pendingBytes -= first.byteLength;
      } else {
        pieces.push(piece.value);
        bytes += piece.value.length;
      }
    }
    return pieces;
  }

  #close(): void {
    this.#isClosed = true;
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#cancelTurn?.();
  }
}
