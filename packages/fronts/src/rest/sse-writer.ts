/** Passes the responses of a streaming call to a watch under /kv/, and pauses the call while the client is slow. */
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { CallReport, MAX_QUEUED_BYTES, type ResponseWriter } from "../calls/http-call.ts";
import type { SseStream } from "./sse-stream.ts";

export type SseListener = {
  readonly onMessage: (bytes: Uint8Array) => void;
  readonly onEnd: (code: StatusCode, message: string) => void;
};

export class SseWriter implements ResponseWriter {
  onDrain: () => void = () => {};
  readonly isFull = false;
  readonly #events: SseStream;
  readonly #listener: SseListener;
  readonly #report: CallReport;
  /**
   * True while the service is waiting for `onDrain`. Calling `onDrain` at any other time would make a range stream
   * start a second, concurrent read.
   */
  #isBlocked = false;

  constructor(events: SseStream, observer: MethodObserver | undefined, listener: SseListener) {
    this.#events = events;
    this.#listener = listener;
    this.#report = new CallReport(observer);
    events.onDrain = () => {
      if (!this.#isBlocked) return;
      this.#isBlocked = false;
      this.onDrain();
    };
  }

  readonly queuedBytes = (): number => this.#events.queuedBytes;

  readonly message = (bytes: Uint8Array): void => {
    this.#report.sent(bytes.length);
    this.#listener.onMessage(bytes);
    this.#isBlocked = this.#events.queuedBytes >= MAX_QUEUED_BYTES;
  };

  readonly end = (code: StatusCode, message: string): void => {
    this.#report.handled(code);
    this.#listener.onEnd(code, message);
  };

  started(): void {
    this.#report.started();
  }

  /** `begin` and `more` do nothing, because streaming calls always deliver whole messages. */
  begin(): void {}
  more(): void {}

  drained(): void {
    this.#events.drained();
  }

  drop(): void {
    this.#report.handled(StatusCode.Canceled);
  }
}
