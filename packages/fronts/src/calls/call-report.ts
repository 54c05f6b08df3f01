/** Tells an observer of one call, as of one of gRPC: that it began, what was answered, and once how it ended. */
import type { MethodObserver, StatusCode } from "@quorate/grpc";

export class CallReport {
  readonly #observer: MethodObserver | undefined;
  /** What the observer gave when the call began, and gets back when it ends. */
  #started: number | undefined = undefined;

  constructor(observer: MethodObserver | undefined) {
    this.#observer = observer;
  }

  started(): void {
    this.#started = this.#observer?.started();
  }

  sent(byteLength: number): void {
    this.#observer?.sent(byteLength);
  }

  handled(code: StatusCode): void {
    if (this.#started !== undefined) this.#observer?.handled(code, this.#started);
    this.#started = undefined;
  }
}
