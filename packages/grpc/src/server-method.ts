/** A registered server method: its codec, its handler and its observer. */
import type { MethodDescriptor } from "./method.ts";
import type { StatusCode } from "./status.ts";

/**
 * Observes the calls of one method, for metrics. A call with a single request starts when that has been read. `handled`
 * is called once for each started call, however it ends. It must neither throw nor touch the call.
 */
export interface MethodObserver {
  /** Returns a value for `handled` of the same call, such as the start time. */
  started(): number;
  /** @param byteLength of the message, without its prefix. */
  received(byteLength: number): void;
  sent(byteLength: number): void;
  handled(code: StatusCode, started: number): void;
}

/** Exactly one of the handlers is there; `Call` is what they are given. */
export type MethodOf<Call> = {
  readonly descriptor: MethodDescriptor<unknown, unknown>;
  readonly onRequest: ((request: unknown, call: Call) => void) | undefined;
  readonly onCall: ((call: Call) => void) | undefined;
  readonly observer: MethodObserver | undefined;
};
