/** What becomes of gRPC calls, for counting: told by the number of the method, so that nothing is made for it on a call. */
import type { MethodObserver, ServerCall, StatusCode } from "@quorate/grpc";

/** Told of calls. A method's number is its index in `Services.methods`. It must not throw. */
export interface CallObserver {
  /** @returns what `handled` of the same call is given. */
  started(method: number): number;
  handled(method: number, code: StatusCode, started: number): void;
  received(method: number, byteLength: number): void;
  sent(method: number, byteLength: number): void;
  /** A call that this member may serve. @param clientVersion as the client claims, "unknown" without a claim; clients may say anything. */
  requested(isStream: boolean, clientVersion: string): void;
}

/** Gives calls their spans, where a member traces. */
export interface CallTracing {
  /** Right after the call's observer heard of its start. @param work hands the call to its service. */
  handle(path: string, call: ServerCall, work: () => void): void;
}

export const silentObserver: CallObserver = {
  started: () => 0,
  handled() {},
  received() {},
  sent() {},
  requested() {},
};

/** Tells `observer` of the calls of one method. */
export function observerOf(method: number, observer: CallObserver): MethodObserver {
  return {
    started: () => observer.started(method),
    handled: (code, started) => observer.handled(method, code, started),
    received: (byteLength) => observer.received(method, byteLength),
    sent: (byteLength) => observer.sent(method, byteLength),
  };
}
