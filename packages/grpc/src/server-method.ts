/** A registered server method: its codec, its handler and its observer. */
import type { MethodDescriptor } from "./method.ts";
import type { StatusCode } from "./status.ts";

/**
 * Observes the calls of one method, for metrics. A call with a single request counts as started once the request has
 * been read. `handled` is called once for each started call, however it ends. An observer must neither throw nor modify
 * the call.
 */
export interface MethodObserver {
  /** Called when a call starts. The result, such as the start time, is passed to `handled` when that call ends. */
  started(): number;
  /** Called for each request message. `byteLength` excludes the five-byte gRPC prefix. */
  received(byteLength: number): void;
  sent(byteLength: number): void;
  handled(code: StatusCode, started: number): void;
  /** Called with the message of an error status, even if the call never started. */
  failed?(message: string, call?: { readonly peer: unknown; readonly client: unknown }): void;
}

/** A method has either `onRequest` or `onCall`, never both. `Call` is the type of the call that they receive. */
export type MethodOf<Call> = {
  readonly descriptor: MethodDescriptor<unknown, unknown>;
  readonly onRequest: ((request: unknown, call: Call) => void) | undefined;
  readonly onCall: ((call: Call) => void) | undefined;
  readonly observer: MethodObserver | undefined;
};
