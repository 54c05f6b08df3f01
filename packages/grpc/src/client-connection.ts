/**
 * The client side of a connection: turns calls into requests. A call waits in a bounded queue if no stream is free, and
 * ends with Unavailable if the connection is lost. The caller reconnects. This file uses no sockets.
 */
import { RingQueue } from "@quorate/base";
import { type CallListener, ClientCall, type ClientCallContext, type ClientConnectionCore } from "./client-call.ts";
import type { Deadlines } from "./deadlines.ts";
import type { HeaderList } from "./hpack/decoder.ts";
import { HeaderField } from "./hpack/header-field.ts";
import { Connection } from "./http2/connection.ts";
import { type ErrorCode, MAX_STREAM_ID } from "./http2/frame.ts";
import type { Limits } from "./http2/limits.ts";
import type { BufferPool } from "./http2/output.ts";
import type { KeepaliveOptions } from "./http2/ping-policy.ts";
import type { Role } from "./http2/role.ts";
import type { Stream } from "./http2/stream.ts";
import { type Metadata, NO_METADATA } from "./metadata.ts";
import type { MethodDescriptor } from "./method.ts";
import type { ResponseHead } from "./response-head.ts";
import { type Status, StatusCode } from "./status.ts";
import { formatTimeout } from "./timeout.ts";

export type ClientConnectionOptions = {
  readonly limits: Limits;
  readonly keepalive: KeepaliveOptions;
  /** The size limit of a response message. */
  readonly maxReceiveBytes: number;
  /** The limit on calls that wait for a free stream. Further calls fail with ResourceExhausted. */
  readonly maxWaitingCalls: number;
  /** ":authority" and ":scheme" of every request. */
  readonly authority: string;
  readonly isTls: boolean;
  readonly userAgent: string;
  readonly firstStreamId?: number | undefined;
};

export type ClientConnectionDeps = {
  readonly pool: BufferPool;
  readonly now: () => number;
  readonly wake: () => void;
  readonly deadlines: Deadlines;
  /** Called when the server has responded. From then on calls are sent at once. */
  readonly onReady?: (() => void) | undefined;
  /** Called when a stream may have become free, after a GOAWAY, and when the connection has ended. */
  readonly onChange?: (() => void) | undefined;
};

export type CallOptions = {
  readonly metadata?: Metadata;
  /** The call's timeout, counted from now. It is also sent to the server as grpc-timeout. */
  readonly timeoutMs?: number;
};

/** Receives the result of a unary call. `response` is defined exactly when the code is OK. */
export type UnaryCallback<Res> = (status: Status, response: Res | undefined, trailers: Metadata) => void;

type Call = ClientCall<never, unknown>;
/**
 * The header list of a method's latest call. The next call reuses the list if its metadata and timeout are the same.
 */
type Kept = { metadata: Metadata; timeout: string; fields: readonly HeaderField[] };

const POST = new HeaderField(":method", "POST");
const CONTENT_TYPE = new HeaderField("content-type", "application/grpc");
const TE = new HeaderField("te", "trailers");
const NO_STREAM_IDS = "the connection has used all its stream IDs";

export class ClientConnection implements Role<Call, ResponseHead> {
  readonly connection: ClientConnectionCore;
  readonly #deps: ClientConnectionDeps;
  readonly #waiting: RingQueue<Call>;
  readonly #kept = new Map<string, Kept>();
  readonly #common: readonly HeaderField[];
  readonly #scheme: HeaderField;
  readonly #context: ClientCallContext;
  #goaway: string | undefined;
  #isReady = false;

  constructor(options: ClientConnectionOptions, deps: ClientConnectionDeps) {
    this.#deps = deps;
    this.#waiting = new RingQueue(options.maxWaitingCalls);
    this.#scheme = new HeaderField(":scheme", options.isTls ? "https" : "http");
    this.#common = [
      new HeaderField(":authority", options.authority),
      CONTENT_TYPE,
      new HeaderField("user-agent", options.userAgent),
      TE,
    ];
    const { limits, keepalive, firstStreamId } = options;
    const { pool, now, wake } = deps;
    const { maxReceiveBytes } = options;
    this.connection = new Connection(
      { isServer: false, limits, keepalive, maxRequestBytes: maxReceiveBytes, firstStreamId },
      { role: this, pool, now, wake },
    );
    this.#context = { connection: this.connection, deadlines: deps.deadlines, maxReceiveBytes };
  }

  /** True if no more calls can be made: the connection is lost, has received a GOAWAY, or has no stream ID left. */
  get isClosing(): boolean {
    return this.connection.reason !== undefined || this.#goaway !== undefined || this.isExhausted;
  }

  get isExhausted(): boolean {
    return this.connection.nextStreamId > MAX_STREAM_ID;
  }

  /** True once the server's first SETTINGS frame has arrived. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** The server's reason, once it has sent a GOAWAY. */
  get goaway(): string | undefined {
    return this.#goaway;
  }

  /** Starts a call with one request and one response. */
  unary<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    request: Req,
    options: CallOptions,
    callback: UnaryCallback<Res>,
  ): ClientCall<Req, Res> {
    const call = this.newUnary(descriptor, request, options, callback);
    this.#start(call);
    return call;
  }

  /** A call in which either side may stream. Without client streaming, call `send` exactly once. */
  stream<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    options: CallOptions,
    listener: CallListener<Res>,
  ): ClientCall<Req, Res> {
    const call = this.newCall(descriptor, options, listener);
    this.#start(call);
    return call;
  }

  /** Checks the connection's timeouts. Call it about once a second. */
  tick(nowMs: number): void {
    this.connection.tick(nowMs);
  }

  /** Fails the queued calls. Call it when the connection is gone. */
  failWaiting(message: string): void {
    for (const call of this.#waiting.drain()) call.settle({ code: StatusCode.Unavailable, message }, NO_METADATA);
  }

  onHeaders(stream: Stream<Call>, list: HeaderList<ResponseHead>, isEnd: boolean): void {
    if (isEnd && !this.connection.endRemote(stream)) return;
    stream.owner?.onHeaders(list, isEnd);
  }

  onData(stream: Stream<Call>, bytes: Uint8Array, start: number, end: number, isEnd: boolean): void {
    stream.owner?.onData(bytes, start, end, isEnd);
  }

  onReset(stream: Stream<Call>, code: ErrorCode): void {
    const { reason } = this.connection;
    stream.owner?.onReset(code, reason === undefined ? undefined : this.#lost(reason.message));
  }

  onDrained(stream: Stream<Call>): void {
    stream.owner?.onDrained();
  }

  onFlush(): void {}

  onGoaway(lastStreamId: number, _code: ErrorCode, debug: string): void {
    this.#goaway = debug === "" ? "the server is shutting down" : debug;
    this.failWaiting(this.#lost(this.#goaway));
    for (const stream of [...this.connection.streams.values()]) {
      if (stream.id <= lastStreamId) continue;
      const { owner } = stream;
      this.connection.abandon(stream);
      owner?.onRefused(this.#lost(this.#goaway));
    }
    this.#deps.onChange?.();
  }

  onClosed(): void {
    this.#deps.onChange?.();
  }

  onCapacity(): void {
    if (!this.#isReady) {
      this.#isReady = true;
      this.#deps.onReady?.();
    }
    while (this.#waiting.length > 0 && this.connection.hasCapacity) {
      const call = this.#waiting.shift();
      if (call !== undefined && !call.isSettled) this.open(call);
    }
    if (this.#waiting.length > 0 && this.isExhausted) this.failWaiting(this.#lost(NO_STREAM_IDS));
    this.#deps.onChange?.();
  }

  onStreamClosed(): void {
    this.onCapacity();
  }

  /** Creates a call without starting it. Any connection to the same server can `open` it. */
  newCall<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    { metadata = NO_METADATA, timeoutMs }: CallOptions,
    listener: CallListener<Res>,
  ): ClientCall<Req, Res> {
    const timeout = timeoutMs === undefined ? "" : formatTimeout(timeoutMs);
    const call = new ClientCall(descriptor, this.#fields(descriptor.path, metadata, timeout), listener, this.#context);
    if (timeoutMs !== undefined) call.expireAt(this.#deps.now() + timeoutMs);
    return call;
  }

  /**
   * Creates a call with one request and one response, without starting it. If the method is bidirectional, as
   * LeaseKeepAlive is, the request stream stays open until the response has arrived. etcd's gRPC proxy would drop a
   * pending lease renewal if that stream ended earlier.
   */
  newUnary<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    request: Req,
    options: CallOptions,
    callback: UnaryCallback<Res>,
  ): ClientCall<Req, Res> {
    const staysOpen = descriptor.isClientStreaming && descriptor.isServerStreaming;
    const listener = staysOpen ? firstResponseListener(callback, () => call.end()) : unaryListener(callback);
    const call: ClientCall<Req, Res> = this.newCall(descriptor, options, listener);
    if (staysOpen) call.write(request);
    else call.send(request);
    return call;
  }

  /** Starts a call. The connection must have a free stream. */
  open(call: Call): void {
    const stream = this.connection.open();
    stream.owner = call;
    call.open(stream, this.#context);
  }

  #start<Req, Res>(typed: ClientCall<Req, Res>): void {
    // The cast is safe because the connection passes only bytes to the call, which decodes them itself.
    const call = typed as unknown as Call;
    if (this.isClosing) {
      const why = this.connection.reason?.message ?? this.#goaway ?? NO_STREAM_IDS;
      call.settle({ code: StatusCode.Unavailable, message: this.#lost(why) }, NO_METADATA);
    } else if (this.connection.hasCapacity && this.#waiting.length === 0) this.open(call);
    else if (!this.#waiting.push(call))
      call.settle({ code: StatusCode.ResourceExhausted, message: "grpc: too many calls wait" }, NO_METADATA);
  }

  #fields(path: string, metadata: Metadata, timeout: string): readonly HeaderField[] {
    const kept = this.#kept.get(path);
    if (kept !== undefined && kept.metadata === metadata && kept.timeout === timeout) return kept.fields;
    const fields = Object.freeze([
      POST,
      this.#scheme,
      new HeaderField(":path", path),
      ...this.#common,
      ...(timeout === "" ? [] : [new HeaderField("grpc-timeout", timeout)]),
      ...metadata.fields,
    ]);
    this.#kept.set(path, { metadata, timeout, fields });
    return fields;
  }

  #lost(why: string): string {
    return `connection lost: ${why}`;
  }
}

/** Collects the single response of a call. */
function unaryListener<Res>(callback: UnaryCallback<Res>): CallListener<Res> {
  let response: { readonly value: Res } | undefined;
  return {
    onMessage: (value) => {
      response = { value };
    },
    onStatus: (status, trailers) => {
      if (status.code !== StatusCode.OK) callback(status, undefined, trailers);
      else if (response !== undefined) callback(status, response.value, trailers);
      else callback({ code: StatusCode.Internal, message: "cardinality violation: no response" }, undefined, trailers);
    },
  };
}

/** Takes the first response of a stream as the result, whatever status follows it. */
function firstResponseListener<Res>(callback: UnaryCallback<Res>, endRequests: () => void): CallListener<Res> {
  let hasResponded = false;
  return {
    onMessage: (response) => {
      if (hasResponded) return;
      hasResponded = true;
      endRequests();
      callback({ code: StatusCode.OK, message: "" }, response, NO_METADATA);
    },
    onStatus: (status, trailers) => {
      if (!hasResponded) unaryListener(callback).onStatus(status, trailers);
    },
  };
}
