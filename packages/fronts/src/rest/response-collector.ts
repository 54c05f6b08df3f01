/** The one response of a call, collected: for answers of HTTP whose head says what stands in it. */
import { concatBytes } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { CallReport } from "../calls/call-report.ts";
import type { CallAnswers } from "../calls/http-call.ts";

/** @param response is empty where the call failed. */
export type OnResponse = (code: StatusCode, message: string, response: Uint8Array) => void;

export class WholeAnswers implements CallAnswers {
  onRoom: () => void = () => {};
  readonly isFull = false;
  readonly #report: CallReport;
  readonly #onResponse: OnResponse;
  #parts: Uint8Array[] = [];
  #isOver = false;

  constructor(observer: MethodObserver | undefined, onResponse: OnResponse) {
    this.#report = new CallReport(observer);
    this.#onResponse = onResponse;
  }

  readonly queuedBytes = (): number => 0;

  readonly message = (bytes: Uint8Array): void => {
    this.begin(bytes.length);
    this.more(bytes);
  };

  readonly end = (code: StatusCode, message: string): void => {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#report.handled(code);
    const parts = this.#parts;
    this.#parts = [];
    this.#onResponse(code, message, concatBytes(code === StatusCode.OK ? parts : []));
  };

  started(): void {
    this.#report.started();
  }

  begin(byteLength: number): void {
    this.#report.sent(byteLength);
  }

  more(bytes: Uint8Array): void {
    this.#parts.push(bytes);
  }

  drained(): void {}

  drop(): void {
    this.#isOver = true;
    this.#parts = [];
    this.#report.handled(StatusCode.Canceled);
  }
}
