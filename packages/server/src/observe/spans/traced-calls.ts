/** Gives each gRPC call a tracing span, from the start of its handler until the call ends. */

import type { CallObserver, CallTracing } from "@quorate/fronts";
import { type ServerCall, StatusCode } from "@quorate/grpc";
import type { GrpcPeer } from "@quorate/http";
import { parseTraceparent, type Span, type Tracer } from "@quorate/telemetry";

type Open = { readonly started: number; span: Span | undefined };

/** OpenTelemetry's names, by status code. */
const STATUS_NAMES: readonly string[] = [
  ...["OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS"],
  ...["PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED"],
  ...["INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED"],
];
/** The statuses that mark a span as an error; the others are normal responses. */
const FAULTS: ReadonlySet<StatusCode> = new Set<StatusCode>([
  StatusCode.Unknown,
  StatusCode.DeadlineExceeded,
  StatusCode.Unimplemented,
  StatusCode.Internal,
  StatusCode.Unavailable,
  StatusCode.DataLoss,
]);

export class TracedCalls implements CallObserver, CallTracing {
  readonly #tracer: Tracer;
  readonly #observer: CallObserver;
  /** Open calls, by the number that `started` returned. */
  readonly #open = new Map<number, Open>();
  #last = 0;

  constructor(tracer: Tracer, observer: CallObserver) {
    this.#tracer = tracer;
    this.#observer = observer;
  }

  started(method: number): number {
    this.#last++;
    this.#open.set(this.#last, { started: this.#observer.started(method), span: undefined });
    return this.#last;
  }

  /** Runs a call's handler in a new span. `started` was called just before, so `#last` identifies the call. */
  handle(path: string, call: ServerCall, work: () => void): void {
    const span = this.#tracer.call(path.slice(1), parseTraceparent(call.metadata.get("traceparent")));
    const open = this.#open.get(this.#last);
    if (span !== undefined && open !== undefined) {
      const address = (call.peer as GrpcPeer).address ?? "";
      span.attributes.push(["rpc.system.name", "grpc"], ["rpc.method", span.name], ["client.address", address]);
      open.span = span;
    }
    this.#tracer.run(span, work);
  }

  handled(method: number, code: StatusCode, id: number): void {
    const open = this.#open.get(id);
    if (open === undefined) return;
    this.#open.delete(id);
    this.#observer.handled(method, code, open.started);
    const { span } = open;
    if (span === undefined) return;
    span.attributes.push(["rpc.response.status_code", STATUS_NAMES[code]!]);
    this.#tracer.end(span, FAULTS.has(code) ? "" : undefined);
  }

  received(method: number, byteLength: number): void {
    this.#observer.received(method, byteLength);
  }

  sent(method: number, byteLength: number): void {
    this.#observer.sent(method, byteLength);
  }

  requested(isStream: boolean, clientVersion: string): void {
    this.#observer.requested(isStream, clientVersion);
  }
}
