/** What the calls of one connection share. */

import type { Deadlines } from "./deadlines.ts";
import type { Gzip } from "./gzip.ts";
import type { HeaderField } from "./hpack/header-field.ts";
import type { Connection } from "./http2/connection.ts";
import type { ErrorCode } from "./http2/frame.ts";
import type { RequestHead } from "./request-head.ts";
import type { Workload } from "./workload.ts";

export type CallContext = {
  readonly connection: Connection<Exchange, RequestHead<unknown>>;
  readonly workload: Workload;
  readonly deadlines: Deadlines;
  readonly gzip: Gzip;
  readonly now: () => number;
  readonly maxReceiveBytes: number;
  readonly httpRequestTimeoutMs: number;
  /** Describes the remote end, in a form that the host defines. */
  readonly peer: unknown;
  /** Until this time, a suspension that keeps some methods leaves the connection open. */
  retainedUntilMs: number;
};

/** What a server's connection carries on a stream: a gRPC call, or a plain HTTP request. */
export interface Exchange {
  /** Payload [start, end) of a DATA frame. */
  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void;
  /** The request ended in trailers. */
  onTrailers(fields: readonly HeaderField[]): void;
  onReset(code: ErrorCode, isByPeer: boolean): void;
  onDrained(): void;
}
