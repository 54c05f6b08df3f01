/**
 * A streaming plain HTTP request on an HTTP/2 connection. Flow control applies in both directions. If the handler stops
 * reading the body, the client's window runs out. If the client reads slowly, the handler can wait until the queued
 * response has been sent. The request and its response count against the same connection limits as gRPC calls.
 */
import type { CallContext, Exchange } from "./call-context.ts";
import { HeaderField, Kind } from "./hpack/header-field.ts";
import type { HttpRequest } from "./http-exchange.ts";
import { HttpWork, type RunningWork } from "./http-work.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";
import { areTrailersLegal, type RequestHead } from "./request-head.ts";

export type HttpHead = Omit<HttpRequest, "body"> & {
  /** Identifies the client. The gRPC calls on this connection have the same `peer` value. */
  readonly peer: unknown;
};

/** Lets a handler report the memory of a request, so that the limits of its connection and the budget apply. */
export type ExchangeMemory = {
  /** Sets how many body bytes the handler buffers. Too many throttle the connection's uploads, or abort the request. */
  readonly hold: (bytes: number) => void;
  /** Sets how much memory the handler keeps for the part of the response that it has not yet written. */
  readonly keep: (bytes: number) => void;
  /** As `ServerCall.defersRead`. `again` is not called once the request is over. */
  readonly defersRead: (byteLength: number, again: () => void) => boolean;
};

/** Lets a handler report its work to a connection that has concurrent requests. */
export type SharedConnection = {
  /** Declares that the body is a stream of requests that may never end, which exempts it from upload throttling. */
  readonly streamBody: () => void;
  /**
   * Calls `handle` as soon as the connection has capacity to run this request. If the request ends first, `handle` is
   * not called. `requestBytes` is the request's memory usage, and replaces the amount that was reported to `hold`.
   */
  readonly schedule: (requestBytes: number, handle: (work: RunningWork) => void) => void;
};

/** The response side of the exchange. */
export type HttpResponseStream = {
  /** Sends the status and the headers, whose names must be lower case. */
  readonly head: (status: number, headers: readonly (readonly [name: string, value: string])[]) => void;
  /** The caller must not modify `bytes` afterwards. */
  readonly write: (bytes: Uint8Array) => void;
  readonly end: () => void;
  readonly abort: () => void;
  readonly queuedBytes: () => number;
  readonly pause: () => void;
  readonly resume: () => void;
  readonly memory: ExchangeMemory;
  readonly connection: SharedConnection;
};

/** Receives the request body. `over` always comes last: when the response has been sent, or the stream was reset. */
export type HttpBody = {
  readonly data: (chunk: Uint8Array) => void;
  readonly end: () => void;
  readonly drained: () => void;
  readonly over: () => void;
};

export type HttpStreams = {
  /** Whether `serve` handles requests for `path`, which includes the query. */
  readonly owns: (path: string) => boolean;
  readonly serve: (request: HttpHead, responseStream: HttpResponseStream) => HttpBody;
};

export class HttpStream implements Exchange {
  extraBytes = 0;
  readonly #stream: Stream<Exchange>;
  readonly #context: CallContext;
  #body: HttpBody | undefined = undefined;
  #isPaused = false;
  /** Received body bytes that have not yet been returned to the client's flow-control window. */
  #heldBytes = 0;
  /**
   * The body bytes that the handler buffers: `#partialBytes` while the body arrives, `#wholeBytes` once it has ended.
   */
  #partialBytes = 0;
  #wholeBytes = 0;
  #work: HttpWork | undefined = undefined;
  /** The handler has ended the response. Part of the response may still be queued for the client. */
  #isEnded = false;
  #isOver = false;

  constructor(stream: Stream<Exchange>, context: CallContext) {
    this.#stream = stream;
    this.#context = context;
  }

  /** Calls the request's handler. This object must already be the owner of its HTTP/2 stream. */
  open({ httpMethod, path, authority, metadata }: RequestHead<unknown>, { serve }: HttpStreams): void {
    const { peer } = this.#context;
    this.#stream.isOneRequest = true;
    const body = serve({ method: httpMethod, path, authority, headers: metadata, peer }, this.#responseStream());
    this.#body = body;
    if (this.#isOver) body.over();
  }

  onData(bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    if (this.#isEnded) return;
    if (end > start && !this.#context.workload.admitsMore()) return this.drop();
    this.#heldBytes += end - start;
    // Copy the bytes, because the socket's chunk also holds the data of other streams.
    if (end > start) this.#body?.data(bytes.slice(start, end));
    if (!this.#isPaused) this.#replenishWindow();
    if (isEnd) this.#onBodyEnd();
  }

  onTrailers(fields: readonly HeaderField[]): void {
    if (!areTrailersLegal(fields)) this.#context.connection.fault(this.#stream, ErrorCode.ProtocolError);
    else this.#onBodyEnd();
  }

  onReset(): void {
    this.#finish();
  }

  onDrained(): void {
    if (this.#isEnded) this.#finish();
    else this.#body?.drained();
  }

  drop(): void {
    this.#context.connection.cancel(this.#stream, ErrorCode.Cancel);
    this.#finish();
  }

  #onBodyEnd(): void {
    if (this.#isEnded) return;
    this.#hold(this.#partialBytes);
    this.#body?.end();
  }

  #responseStream(): HttpResponseStream {
    const { connection, responses } = this.#context;
    const stream = this.#stream;
    return {
      head: (status, headers) => {
        if (this.#isEnded) return;
        const fields = headers.map(([name, value]) => new HeaderField(name, value));
        const legal = fields.filter(({ kind }) => kind !== Kind.Forbidden);
        connection.sender.headers(stream, [new HeaderField(":status", String(status)), ...legal], false);
      },
      write: (bytes) => {
        if (this.#isEnded) return;
        connection.sender.data(stream, bytes, false);
        stream.wantsDrain = true;
        responses.unreserve(stream);
      },
      end: () => {
        if (this.#isEnded) return;
        this.#isEnded = true;
        connection.sender.end(stream, []);
        if (stream.queuedBytes === 0) this.#finish();
        else stream.wantsDrain = true;
      },
      abort: () => this.drop(),
      queuedBytes: () => stream.queuedBytes,
      pause: () => {
        this.#isPaused = true;
      },
      resume: () => {
        this.#isPaused = false;
        this.#replenishWindow();
      },
      memory: {
        hold: (bytes) => this.#hold(this.#isOver ? 0 : bytes),
        keep: (bytes) => {
          this.extraBytes = bytes;
          responses.update(stream);
        },
        defersRead: (byteLength, again) => responses.defersRead(stream, byteLength, again),
      },
      connection: {
        streamBody: () => {
          stream.isOneRequest = false;
        },
        schedule: (requestBytes, handle) => {
          if (this.#isEnded) return;
          this.#work = new HttpWork(this.#context, requestBytes, handle);
          this.#hold(0);
          this.#work.start(stream);
        },
      },
    };
  }

  #hold(bytes: number): void {
    const { intake } = this.#context.connection;
    const whole = this.#stream.isRemoteClosed ? bytes : 0;
    const partial = bytes - whole;
    if (whole !== this.#wholeBytes) intake.holdWhole(whole - this.#wholeBytes);
    if (partial !== this.#partialBytes) intake.hold(partial - this.#partialBytes);
    this.#wholeBytes = whole;
    this.#partialBytes = partial;
  }

  #replenishWindow(): void {
    const count = this.#heldBytes;
    this.#heldBytes = 0;
    if (count > 0 && !this.#isOver) this.#context.connection.consume(this.#stream, count);
  }

  #finish(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#isEnded = true;
    this.#hold(0);
    this.#work?.cancel();
    this.#context.responses.dropRead(this.#stream);
    this.#body?.over();
  }
}
