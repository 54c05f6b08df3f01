/** The HTTP response of a watch: a queue of server-sent events, which are encoded and written as the client reads. */
import { type Cancel, concatBytes, type Timers } from "@quorate/base";
import type { StatusCode } from "@quorate/grpc";
import { type RequestHead, type ResponseStream, respondTo } from "@quorate/http";
import { MAX_QUEUED_BYTES } from "../calls/http-call.ts";
import { EVENT_STREAM_HEADERS, watchFailure } from "./event-source.ts";
import { quorumEvent } from "./rest-events.ts";

/** About this many bytes are written in one turn of the event loop. An event is never split. */
const TURN_BYTES = 64 * 1024;

/** A queued batch of events, which are encoded one at a time as `pieces` is iterated. */
type Pending = { readonly pieces: Iterator<Uint8Array, void>; readonly byteLength: number };

export class SseStream {
  /** Called when more events may be queued. */
  onDrain: () => void = () => {};
  readonly #request: RequestHead;
  readonly #stream: ResponseStream;
  readonly #timers: Timers;
  #pending: Pending[] = [];
  #pendingBytes = 0;
  #cancelTurn: Cancel | undefined = undefined;
  #afterPending: (() => void) | undefined = undefined;
  /** Only the latest quorum state is kept. Queued quorum events would pile up for a client that does not read. */
  readonly #quorum = { isLost: false, isReportedLost: false };
  #hasHead = false;
  #isClosed = false;

  constructor(request: RequestHead, stream: ResponseStream, timers: Timers) {
    this.#request = request;
    this.#stream = stream;
    this.#timers = timers;
  }

  get queuedBytes(): number {
    return this.#pendingBytes + this.#stream.queuedBytes();
  }

  /** Sends the status 200, if it has not been sent. */
  open(): void {
    if (this.#hasHead || this.#isClosed) return;
    this.#hasHead = true;
    this.#stream.head(200, EVENT_STREAM_HEADERS);
  }

  write(bytes: Uint8Array): void {
    this.enqueue([bytes].values(), bytes.length);
  }

  /**
   * @param byteLength the memory that `pieces` holds.
   */
  enqueue(pieces: Pending["pieces"], byteLength: number): void {
    if (this.#isClosed) return;
    this.open();
    this.#pending.push({ pieces, byteLength });
    this.#pendingBytes += byteLength;
    this.#send();
  }

  /** Reports a change of the quorum state, ahead of any queued events. */
  setQuorumLost(isLost: boolean): void {
    this.#quorum.isLost = isLost;
    this.open();
    this.#send();
  }

  /** Calls `done` asynchronously, once the queued events have been written. */
  afterPending(done: () => void): void {
    this.#afterPending = done;
    this.#send();
  }

  drained(): void {
    this.#send();
    if (this.queuedBytes < MAX_QUEUED_BYTES) this.onDrain();
  }

  end(code: StatusCode, message: string): void {
    if (this.#isClosed) return;
    this.drop();
    // Once the headers are sent, the error cannot be reported. The client reconnects, and gets the error then.
    if (this.#hasHead) this.#stream.end();
    else respondTo(this.#stream, watchFailure(this.#request, code, message));
  }

  /** Discards the queued events, and stops all further writes. */
  drop(): void {
    this.#isClosed = true;
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#cancelTurn?.();
  }

  /**
   * Writes up to about `TURN_BYTES` of queued events, and leaves the rest for the next turn of the event loop. The
   * limit is needed because a single revision can have any number of events.
   */
  #send(): void {
    if (this.#isClosed || this.#cancelTurn !== undefined || this.#stream.queuedBytes() >= MAX_QUEUED_BYTES) return;
    const pieces = [...this.#takeQuorumEvent(), ...this.#takePieces()];
    if (pieces.length > 0) this.#stream.write(concatBytes(pieces), true);
    if (this.#pending.length > 0) {
      this.#cancelTurn = this.#timers.nextTurn(() => {
        this.#cancelTurn = undefined;
        this.drained();
      });
    } else if (this.#afterPending !== undefined) {
      this.#timers.nextTurn(this.#afterPending);
      this.#afterPending = undefined;
    }
  }

  #takeQuorumEvent(): Uint8Array[] {
    const { isLost, isReportedLost } = this.#quorum;
    this.#quorum.isReportedLost = isLost;
    return isLost === isReportedLost ? [] : [quorumEvent(isLost)];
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
}
