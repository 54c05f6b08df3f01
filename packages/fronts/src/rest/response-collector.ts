/** Collects the single response of a call, for HTTP responses whose headers depend on its content. */
import { concatBytes } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { CallReport, type ResponseWriter } from "../calls/http-call.ts";

/**
 * @param response empty if the call failed.
 */
export type OnResponse = (code: StatusCode, message: string, response: Uint8Array) => void;

export class ResponseCollector implements ResponseWriter {
  onDrain: () => void = () => {};
  readonly isFull = false;
  readonly #report: CallReport;
  readonly #onResponse: OnResponse;
  #parts: Uint8Array[] = [];
  #isClosed = false;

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
    if (this.#isClosed) return;
    this.#isClosed = true;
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
    this.#isClosed = true;
    this.#parts = [];
    this.#report.handled(StatusCode.Canceled);
  }
}
