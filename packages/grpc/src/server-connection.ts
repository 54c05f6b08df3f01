/**
 * The server side of a connection: turns requests into calls. Routes by exact path, rejects non-gRPC requests or passes
 * them to `http`, and runs the timeouts. This file uses no sockets.
 */

import type { ConnectionBudget } from "@quorate/base";
import type { CallContext, Exchange } from "./call-context.ts";
import type { Deadlines } from "./deadlines.ts";
import type { Gzip } from "./gzip-queue.ts";
import { GzipQueue } from "./gzip-queue.ts";
import type { HeaderList } from "./hpack/decoder.ts";
import { HttpExchange, type HttpHandler } from "./http-exchange.ts";
import { HttpStream, type HttpStreams } from "./http-stream.ts";
import { Connection } from "./http2/connection.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Limits, SharedUsage } from "./http2/limits.ts";
import type { BufferPool } from "./http2/output.ts";
import type { KeepaliveOptions } from "./http2/ping-policy.ts";
import type { Role } from "./http2/role.ts";
import type { Stream } from "./http2/stream.ts";
import { NO_PACE, type Pace } from "./read-scheduler.ts";
import { RecentHeads } from "./recent-heads.ts";
import { parseRequestHead, type RequestHead } from "./request-head.ts";
import { trailersOnly } from "./response-fields.ts";
import type { Router, ServerMethod } from "./router.ts";
import { ServerCall } from "./server-call.ts";
import { EXPIRED, type Status, StatusCode, TOO_MUCH } from "./status.ts";
import { isExpiredOnArrival } from "./timeout.ts";
import { UnreadResponses } from "./unread-responses.ts";
import { Workload } from "./workload.ts";

export type ServerConnectionOptions = {
  readonly router: Router;
  readonly limits: Limits;
  readonly keepalive: KeepaliveOptions;
  /** The size limit of a request message. */
  readonly maxReceiveBytes: number;
  /** Serves requests that are not gRPC; without it they are answered with 415. */
  readonly http: HttpHandler | undefined;
  /** Serves the plain HTTP requests whose bodies or responses are streamed. */
  readonly httpStreams?: HttpStreams | undefined;
  /** Receives the fields of each header block that is not cached. */
  readonly onFields?: OnFields | undefined;
};

/** Receives the header fields of a request, for diagnosing faulty clients. */
export type OnFields = (fields: readonly { readonly name: string; readonly value: string }[]) => void;

export type ServerConnectionDeps = {
  readonly pool: BufferPool;
  readonly now: () => number;
  readonly wake: () => void;
  readonly deadlines: Deadlines;
  readonly gzip: Gzip;
  readonly holdings: SharedUsage;
  readonly budget?: ConnectionBudget | undefined;
  readonly pace?: Pace;
  /** The value of `peer` for all calls on this connection. */
  readonly peer: unknown;
};

type Head = RequestHead<ServerMethod>;

/** The heap of an open call with its stream, and of a plain HTTP request with its handler. */
const CALL_BYTES = 800;
const HTTP_CALL_BYTES = 4_000;

export class ServerConnection implements Role<Exchange, Head> {
  readonly connection: Connection<Exchange, Head>;
  readonly #options: ServerConnectionOptions;
  readonly #context: CallContext;
  readonly #recentHeads = new RecentHeads<ServerMethod>();
  /** Set by `dismiss`: the methods whose calls are refused, so that clients retry them on another connection. */
  #movedPaths: readonly string[] | undefined = undefined;

  constructor(options: ServerConnectionOptions, deps: ServerConnectionDeps) {
    const { limits, keepalive, maxReceiveBytes } = options;
    this.#options = options;
    const { pool, now, wake, deadlines, gzip, holdings, budget, pace = NO_PACE, peer } = deps;
    const connection: Connection<Exchange, Head> = new Connection(
      { isServer: true, limits, keepalive, maxRequestBytes: maxReceiveBytes },
      { role: this, pool, now, wake, holdings },
    );
    this.connection = connection;
    const maxInflated = Math.max(1, Math.floor(limits.maxHeldBytes / maxReceiveBytes));
    const shared = { limits, holdings, budget, wake };
    const responses = new UnreadResponses(shared);
    const { intake } = connection;
    const workload = new Workload({ ...shared, maxInflated, responses, intake, isOverdue: pace.isOverdue });
    const { httpRequestTimeoutMs } = limits;
    this.#context = {
      connection,
      workload,
      responses,
      deadlines,
      gzip: new GzipQueue(gzip),
      pace,
      now,
      maxReceiveBytes,
      httpRequestTimeoutMs,
      peer,
      retainedUntilMs: 0,
    };
  }

  /** Checks the connection's timeouts. Call it about once a second. */
  tick(nowMs: number): void {
    this.connection.tick(nowMs);
    // A read may wait for memory that other clients hold, whose release does not wake it.
    this.#context.responses.admit();
    this.#context.workload.report();
  }

  /** True while a handler's request to keep this connection open (`retainConnection`) has not expired. */
  get isRetained(): boolean {
    return this.#context.now() < this.#context.retainedUntilMs;
  }

  /**
   * Sends a GOAWAY. Unanswered and future calls of the methods in `movedPaths` get REFUSED_STREAM. gRPC clients retry
   * such a call once on another connection, so these methods must have no side effects.
   */
  dismiss(movedPaths: readonly string[]): void {
    this.#movedPaths = movedPaths;
    this.connection.drain();
    for (const stream of [...this.connection.streams.values()]) {
      const { owner } = stream;
      if (!(owner instanceof ServerCall) || owner.isHeadSent || !movedPaths.includes(owner.path)) continue;
      this.connection.cancel(stream, ErrorCode.RefusedStream);
      owner.onReset(ErrorCode.RefusedStream, false);
    }
  }

  /** Returns a function that fails the calls which are open now, except for calls of the methods in `keptPaths`. */
  prepareEnd(keptPaths: readonly string[]): (why: string) => void {
    const calls = [...this.connection.streams.values()].flatMap(({ owner }) =>
      owner instanceof ServerCall && !keptPaths.includes(owner.path) ? owner : [],
    );
    return (message) => {
      for (const call of calls) if (!call.isFinished) call.refuse({ code: StatusCode.Unavailable, message });
    };
  }

  onHeaders(stream: Stream<Exchange>, list: HeaderList<Head>, isEnd: boolean, isTrailers: boolean): void {
    if (isTrailers) {
      if (this.#endRemote(stream)) stream.owner?.onTrailers(list.fields);
      return;
    }
    let head = list.parsed;
    if (head === undefined) {
      this.#options.onFields?.(list.fields);
      head = this.#recentHeads.find(list) ?? this.#parse(list);
      list.parsed = head;
    }
    if (head.isMalformed) return this.connection.fault(stream, ErrorCode.ProtocolError);
    stream.expectedBytes = head.contentLength;
    if (isEnd && !this.#endRemote(stream)) return;
    const { httpStreams } = this.#options;
    const { workload } = this.#context;
    if (!workload.admitsMore()) {
      if (!head.isGrpc) return this.connection.cancel(stream, ErrorCode.RefusedStream);
      return this.connection.sender.headers(stream, trailersOnly(200, TOO_MUCH, []), true);
    }
    workload.count(stream, head.isGrpc ? CALL_BYTES : HTTP_CALL_BYTES, head.isLarge ? head.metadata : undefined);
    if (!head.isGrpc && httpStreams?.owns(head.path) === true && !list.isTooLarge) {
      const exchange = new HttpStream(stream, this.#context);
      stream.owner = exchange;
      exchange.open(head, httpStreams);
    } else if (!head.isGrpc && this.#options.http !== undefined && !list.isTooLarge) {
      stream.isOneRequest = true;
      stream.owner = new HttpExchange(head, stream, this.#context, this.#options.http);
    } else if (head.refusal !== undefined || head.method === undefined) {
      const { httpStatus, status } = head.refusal ?? { httpStatus: 200, status: NO_METHOD };
      return this.connection.sender.headers(stream, trailersOnly(httpStatus, status, []), true);
    } else if (isExpiredOnArrival(head.timeoutMs)) {
      return this.connection.sender.headers(stream, trailersOnly(200, EXPIRED, []), true);
    } else if (this.#movedPaths?.includes(head.path) === true) {
      return this.connection.cancel(stream, ErrorCode.RefusedStream);
    } else {
      const call = new ServerCall(head, head.method, stream, this.#context);
      stream.owner = call;
      stream.isOneRequest = !head.method.descriptor.isClientStreaming;
      call.open();
    }
    if (isEnd) stream.owner?.onData(NOTHING, 0, 0, true);
  }

  onData(stream: Stream<Exchange>, bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    stream.owner?.onData(bytes, start, end, isEnd);
  }

  onReset(stream: Stream<Exchange>, code: ErrorCode, isByPeer: boolean): void {
    this.#context.responses.update(stream);
    stream.owner?.onReset(code, isByPeer);
  }

  onStreamClosed(stream: Stream<Exchange>): void {
    this.#context.workload.count(stream, 0, undefined);
    if (stream.unread !== undefined) this.#context.responses.update(stream);
    if (stream.owner instanceof ServerCall) stream.owner.onClosed();
  }

  onQueueChanged(stream: Stream<Exchange>, hasSent: boolean): void {
    this.#context.responses.update(stream, hasSent);
  }

  onDrained(stream: Stream<Exchange>): void {
    stream.owner?.onDrained();
  }

  onFlush(): void {
    this.#context.responses.admit();
    this.#context.workload.admit();
  }

  onGoaway(): void {}

  onCapacity(): void {}

  onClosed(): void {
    this.#context.workload.close();
    this.#context.responses.close();
  }

  #parse(list: HeaderList<Head>): Head {
    const head = parseRequestHead(list, (path) => this.#options.router.find(path));
    this.#recentHeads.add(list, head);
    return head;
  }

  #endRemote(stream: Stream<Exchange>): boolean {
    return this.connection.endRemote(stream);
  }
}

const NO_METHOD: Status = { code: StatusCode.Unimplemented, message: "unknown method" };
const NOTHING = new Uint8Array(0);
