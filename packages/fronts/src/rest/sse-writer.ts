/** The responses of a watch on their way to a client that takes server-sent events. It owns the HTTP answer. */
import { type Cancel, concatBytes, type Timers } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { type AnswerStream, type Header, respondTo } from "@quorate/http";
import { decodeWatchResponse, type WatchResponse } from "@quorate/proto";
import { CallReport } from "../calls/call-report.ts";
import { type CallAnswers, MAX_SENT_BYTES } from "../calls/http-call.ts";
import { compactedEvent, piecesOf, placeOf } from "./rest-events.ts";
import { restRefusal } from "./rest-status.ts";

const HEADERS: readonly Header[] = [
  ["Content-Type", "text/event-stream"],
  ["Cache-Control", "no-store"],
  // nginx would keep events until it has many.
  ["X-Accel-Buffering", "no"],
];

/** What is encoded and written in one turn; the event that crosses it is still whole. */
const TURN_BYTES = 64 * 1024;

/** A refused watch has its status in words alone, as Go prints one. */
const REFUSAL = /^rpc error: code = (\w+) desc = (.*)$/;

export type EventAnswersOptions = {
  readonly answer: AnswerStream;
  readonly timers: Timers;
  /** The first revision that is asked for; 0: the next one. */
  readonly startRevision: number;
  readonly observer: MethodObserver | undefined;
  /** Asked before each response is accepted. If it returns false, it has ended the call. */
  readonly isPermitted: () => boolean;
  /** For HEAD: the response ends after its headers. */
  readonly isHeadOnly: boolean;
};

/** A response that has not been written completely. */
type Pending = { readonly pieces: Iterator<Uint8Array, void>; readonly byteLength: number };

export class EventAnswers implements CallAnswers {
  onRoom: () => void = () => {};
  readonly isFull = false;
  readonly #options: EventAnswersOptions;
  readonly #report: CallReport;
  #pending: Pending[] = [];
  #pendingBytes = 0;
  #cancelTurn: Cancel | undefined = undefined;
  #afterPending: () => void = () => {};
  #hasHead = false;
  #isOver = false;

  constructor(options: EventAnswersOptions) {
    this.#options = options;
    this.#report = new CallReport(options.observer);
  }

  readonly queuedBytes = (): number => this.#pendingBytes + this.#options.answer.queuedBytes();

  readonly message = (bytes: Uint8Array): void => {
    if (this.#isOver || !this.#options.isPermitted()) return;
    this.#report.sent(bytes.length);
    const response = decodeWatchResponse(bytes);
    if (response.canceled) this.#cancelled(response);
    else if (response.created) this.#begin(response);
    else if (response.events.length > 0) this.#enqueue(piecesOf(response), bytes.length);
    else this.#write(placeOf(response.header?.revision ?? 0));
  };

  readonly end = (code: StatusCode, message: string): void => {
    if (this.#isOver) return;
    this.#close();
    this.#report.handled(code);
    const { answer } = this.#options;
    // Whoever listened already comes again, and hears then what is the matter.
    if (this.#hasHead) answer.end();
    else respondTo(answer, restRefusal(code, message));
  };

  started(): void {
    this.#report.started();
  }

  /** Responses of a watch come whole. */
  begin(): void {}
  more(): void {}

  drained(): void {
    this.#send();
    if (this.queuedBytes() < MAX_SENT_BYTES) this.onRoom();
  }

  drop(): void {
    this.#close();
    this.#report.handled(StatusCode.Canceled);
  }

  /** Says at once where the client stands: it may lose its connection before the first event. */
  #begin({ header }: WatchResponse): void {
    const { answer, startRevision, isHeadOnly } = this.#options;
    this.#hasHead = true;
    answer.head(200, HEADERS);
    if (isHeadOnly) return this.#endSoon(StatusCode.OK, "");
    this.#write(placeOf(startRevision > 0 ? startRevision - 1 : (header?.revision ?? 0)));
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

  /** One revision may have any number of events: they are encoded as the client reads them, a share in each turn. */
  #send(): void {
    const { answer, timers } = this.#options;
    if (this.#isOver || this.#cancelTurn !== undefined || answer.queuedBytes() >= MAX_SENT_BYTES) return;
    const pieces = this.#takePieces();
    if (pieces.length > 0) answer.write(concatBytes(pieces), true);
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
    this.#isOver = true;
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#cancelTurn?.();
  }
}
