/** The state and services that all calls of one server connection share. */

import type { Deadlines } from "./deadlines.ts";
import type { GzipQueue } from "./gzip-queue.ts";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Connection } from "./http2/connection.ts";
import type { ErrorCode } from "./http2/frame.ts";
import type { Pace } from "./read-scheduler.ts";
import type { RequestHead } from "./request-head.ts";
import type { Responder, UnreadResponses } from "./unread-responses.ts";
import type { Workload } from "./workload.ts";

export type CallContext = {
  readonly connection: Connection<Exchange, RequestHead<unknown>>;
  readonly workload: Workload;
  readonly responses: UnreadResponses;
  readonly deadlines: Deadlines;
  readonly gzip: GzipQueue;
  readonly pace: Pace;
  readonly now: () => number;
  readonly maxReceiveBytes: number;
  readonly httpRequestTimeoutMs: number;
  /** Describes the client. The value comes from the server's `describePeer` option. */
  readonly peer: unknown;
  /**
   * A handler can call `retainConnection` to keep this connection open while the server is suspended. This is the
   * monotonic time at which that request expires. `GrpcServer.suspend` ignores the request if `keptPaths` is empty.
   */
  retainedUntilMs: number;
};

/** The owner of a stream on the server side: a gRPC call or a plain HTTP request. */
export interface Exchange extends Responder {
  /** Receives the payload of a DATA frame, which is the range [start, end) of `bytes`. */
  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void;
  /** The request ended in trailers. */
  onTrailers(fields: readonly HeaderField[]): void;
  onReset(code: ErrorCode, isByPeer: boolean): void;
  onDrained(): void;
}
