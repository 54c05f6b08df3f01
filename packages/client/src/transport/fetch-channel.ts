/**
 * The client's transport for browsers and edge runtimes: etcd's JSON gateway through `fetch`. The runtime owns the
 * connections, so it is never known whether a failed request was sent.
 */
import { type Cancel, ChunkQueue, messageOf, StatusCode } from "@quorate/base";
import { ClusterService, kindOf } from "@quorate/proto";
import { JsonValues } from "@quorate/protojson";
import { NO_LEADER } from "../core/calls/failures.ts";
import type {
  CallHeaders,
  Channel,
  RpcMethod,
  Status,
  Stream,
  StreamListener,
  UnaryEnd,
  UnaryOptions,
} from "../core/ports.ts";
import { ignore } from "../core/task.ts";
import { decoderOf, errorOf, requestOf, StatusError } from "./gateway.ts";
import { realHost } from "./host.ts";
import { IdleSockets } from "./idle-sockets.ts";

export type FetchChannelOptions = {
  readonly url: string;
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
  /** The origin of the web page or worker, if the client runs in a browser. */
  readonly pageOrigin: string | undefined;
  readonly onClosed: (why: string) => void;
};

/** A call that has not ended. `isSent` is set when its request is given to `fetch`. */
type Exchange = {
  readonly signal: AbortSignal;
  isSent: boolean;
  /** The request was sent twice, so one attempt may still be open when the call has succeeded. */
  isRepeated?: boolean;
  chunks: number;
  readonly end: (status: Status) => void;
};

/**
 * Calls in flight are limited because each occupies a socket, or a slot in the browser's queue. Further calls wait in
 * the channel. The channel needs no limit on waiting calls, because the client's core has one.
 */
const MAX_CALLS_IN_FLIGHT = 32;
/** Probes and lease renewals do not wait for other calls. */
const URGENT = /\/(MemberList|LeaseKeepAlive)$/;
/** A browser opens six HTTP/1.1 connections to a host. If streams took them all, every other call would hang. */
const MAX_PLAIN_STREAMS = 5;
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;
/**
 * A received chunk of at least this size counts as a sign of life for the whole channel. Such a chunk suggests a bulk
 * transfer, which can delay the responses on other sockets. Smaller chunks, such as heartbeats, delay nothing. Counting
 * them would hide that the other sockets are dead.
 */
const BULK_CHUNK_BYTES = 1_000;
/** A read is sent again if its response has not begun after this time. */
const REPEAT_READ_MS = 4_000;
const HAS_LEADER = "Grpc-Metadata-Hasleader";
const OK: Status = { code: StatusCode.OK, message: "" };

/** The part of undici's `Dispatcher` that `fetch` calls. */
type Dispatcher = { dispatch(options: object, handler: object): boolean };

/**
 * Options that make Node's `fetch` use HTTP/1.1. Other runtimes ignore them. With HTTP/2, all calls would share one
 * socket. Node keeps using that socket for minutes after it has died, and `fetch` has no way to close it.
 *
 * The request still goes through the process's global dispatcher, which may have a proxy or certificates. undici before
 * version 8, which a program may pass as its `fetch`, has another kind of handler and its own global dispatcher.
 */
const WITHOUT_HTTP2: object = {
  dispatcher: {
    dispatch(options, handler) {
      const name = Symbol.for(`undici.globalDispatcher.${"onRequestStart" in handler ? 2 : 1}`);
      return (Reflect.get(globalThis, name) as Dispatcher).dispatch({ ...options, allowH2: false }, handler);
    },
  } satisfies Dispatcher,
};

/** The number of open streams to each origin, counted over all clients in this page. */
const streamsByOrigin = new Map<string, number>();

export class FetchChannel implements Channel {
  readonly hasSocketPerCall = true;
  progress = 0;
  readonly #options: FetchChannelOptions;
  readonly #origin: string;
  readonly #idle: IdleSockets;
  readonly #isCrossOrigin: boolean;
  readonly #open = new Set<Exchange>();
  /** The start functions of the calls that are waiting because of `MAX_CALLS_IN_FLIGHT`, oldest first. */
  readonly #waiting = new Set<() => void>();
  readonly #lifetime = new AbortController();
  #callsInFlight = 0;
  #acceptsHasLeader: Promise<boolean> | undefined;
  /** The reason why the channel accepts no more calls. It is undefined while the channel is open. */
  #closing: string | undefined;

  constructor(options: FetchChannelOptions) {
    this.#options = options;
    this.#origin = new URL(options.url).origin;
    this.#idle = IdleSockets.of(this.#origin);
    this.#isCrossOrigin = options.pageOrigin !== undefined && options.pageOrigin !== this.#origin;
  }

  get isInBrowser(): boolean {
    return this.#options.pageOrigin !== undefined;
  }

  /** The last free stream is left to a watch that has none. */
  get lacksSpareStream(): boolean {
    return (streamsByOrigin.get(this.#origin) ?? 0) + 1 >= this.#maxStreams;
  }

  get #maxStreams(): number {
    return this.isInBrowser && this.#origin.startsWith("http:") ? MAX_PLAIN_STREAMS : Number.POSITIVE_INFINITY;
  }

  get isClosing(): boolean {
    return this.#closing !== undefined;
  }

  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    { headers, timeoutMs, overtakes }: UnaryOptions,
    done: (end: UnaryEnd<Res>) => void,
  ): Cancel {
    let response: Res | undefined;
    let isStarted = false;
    const start = (): void => {
      isStarted = true;
      this.#callsInFlight++;
      if (overtakes) this.discardIdleSockets();
      this.#run(exchange, async () => {
        const chunks = new ChunkQueue();
        for await (const chunk of this.#chunksOf(exchange, await this.#send(exchange, method, request, headers)))
          chunks.push(chunk);
        response = decoderOf(method)(chunks.takeAll());
      });
    };
    const exchange = this.#begin((status) => {
      cancelTimer();
      this.#waiting.delete(start);
      if (isStarted) this.#callsInFlight--;
      if (response !== undefined && headers.requiresLeader) this.#idle.onLeaderFound();
      this.#startWaiting();
      done(response === undefined ? { kind: "failed", status, isUnsent: !exchange.isSent } : { kind: "ok", response });
    });
    const expire = (): void =>
      exchange.end({ code: StatusCode.DeadlineExceeded, message: "context deadline exceeded" });
    const cancelTimer = Number.isFinite(timeoutMs) ? realHost.after(timeoutMs, expire) : ignore;
    if (this.#callsInFlight < MAX_CALLS_IN_FLIGHT || URGENT.test(method.path)) start();
    else this.#waiting.add(start);
    return () => exchange.end(unavailable("the call was cancelled"));
  }

  stream<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    headers: CallHeaders,
    { onMessage, onEnd }: StreamListener<Res>,
  ): Stream<Req> {
    const valve = new Valve();
    const count = this.#countStreams(1);
    const exchange = this.#begin((status) => {
      this.#countStreams(-1);
      valve.open();
      onEnd(status);
    });
    this.#run(exchange, async () => {
      if (count > this.#maxStreams) throw tooManyStreams(this.#origin);
      const decode = decoderOf(method);
      for await (const json of valuesIn(
        this.#chunksOf(exchange, await this.#send(exchange, method, request, headers)),
      )) {
        while (valve.opened !== undefined) await valve.opened;
        if (exchange.signal.aborted) return;
        onMessage(decode(json));
      }
    });
    return {
      get progress() {
        return exchange.chunks;
      },
      write: ignore,
      pause: () => valve.shut(),
      resume: () => valve.open(),
      cancel: () => exchange.end(unavailable("the call was cancelled")),
    };
  }

  discardIdleSockets(): void {
    const request = requestOf(ClusterService.memberList, { linearizable: false, history: { knownId: 0n } });
    this.#idle.discard((headers, signal) => this.#post(request, headers, signal));
  }

  drain(): void {
    this.#closing ??= "the connection was closed";
    this.#reportIfClosed();
  }

  close(): void {
    this.drain();
    this.#waiting.clear();
    for (const exchange of [...this.#open]) exchange.end(unavailable("the connection was closed"));
  }

  /** Registers a new call. `onEnd` is called exactly once, when the call ends. */
  #begin(onEnd: (status: Status) => void): Exchange {
    const controller = new AbortController();
    const end = (status: Status): void => {
      if (!this.#open.delete(exchange)) return;
      if (status !== OK || exchange.isRepeated) controller.abort();
      onEnd(status);
      this.#reportIfClosed();
    };
    const exchange: Exchange = { signal: controller.signal, isSent: false, chunks: 0, end };
    this.#open.add(exchange);
    return exchange;
  }

  #run(exchange: Exchange, work: () => Promise<void>): void {
    work().then(
      () => exchange.end(OK),
      (error: unknown) => {
        if (exchange.signal.aborted) return;
        if (error instanceof StatusError) return exchange.end({ code: error.code, message: error.message });
        // After a network error, close the channel. Further writes then wait until the endpoint responds again. If they
        // were sent now, they would also fail with unknown outcomes.
        const why = this.#explain(error);
        this.#closing ??= why;
        exchange.end(unavailable(why));
      },
    );
  }

  /** Sends the request and resolves to the response. Throws unless the HTTP status is 200. */
  async #send<Req, Res>(
    exchange: Exchange,
    method: RpcMethod<Req, Res>,
    request: Req,
    { token, requiresLeader, traceparent }: CallHeaders,
  ): Promise<Response> {
    const message = requestOf(method, request);
    const headers: Record<string, string> = token === undefined ? {} : { Authorization: token };
    // A member of another origin may not allow this header.
    if (traceparent !== undefined && !this.#isCrossOrigin) headers["traceparent"] = traceparent;
    // A browser may repeat the request unnoticed. A member recognizes the repeat by this key, which etcd ignores.
    const isWrite = kindOf(method.path, request) === "write";
    if (isWrite)
      headers["Accept"] = `application/json; idempotency-key=${crypto.getRandomValues(new Uint32Array(4)).join("-")}`;
    if (requiresLeader && (!this.#isCrossOrigin || (await this.#maySendHasLeader()))) headers[HAS_LEADER] = "true";
    if (this.#closing !== undefined) throw new StatusError(StatusCode.Unavailable, this.#closing);
    exchange.signal.throwIfAborted();
    exchange.isSent = true;
    const post = (): Promise<Response> => {
      this.#idle.take();
      return this.#post(message, headers, exchange.signal);
    };
    // A browser cannot be made to use a new socket, and has few of them.
    const mayRepeat = !isWrite && method.path.startsWith("/etcdserverpb.KV/") && !this.isInBrowser;
    const response = await (mayRepeat ? this.#repeatIfLate(exchange, post) : post());
    if (response.status === 200) return response;
    const error = errorOf(response.status, await response.text());
    this.#idle.release();
    if (response.status === 503) this.#idle.onRefused();
    // Drop the sockets to the leaderless member. Behind a load balancer, a new socket may reach another member.
    if (error.message === NO_LEADER && method.path !== ClusterService.memberList.path && !this.isInBrowser)
      realHost.after(0, () => this.isClosing || this.discardIdleSockets());
    // Status 502 means that a reverse proxy cannot reach the member.
    if (response.status === 502) this.#closing ??= error.message;
    throw error;
  }

  /**
   * If a read has taken the only dead socket, the probes use new ones and find no fault. So a late read is sent once
   * more, on a new socket. The first attempt stays open, because the member may only be slow.
   */
  #repeatIfLate(exchange: Exchange, post: () => Promise<Response>): Promise<Response> {
    const { promise, resolve, reject } = Promise.withResolvers<Response>();
    post().then(resolve, reject);
    const cancel = realHost.after(REPEAT_READ_MS, () => {
      if (this.isClosing) return;
      exchange.isRepeated = true;
      this.discardIdleSockets();
      post().then(resolve, reject);
    });
    return promise.finally(cancel);
  }

  async *#chunksOf(exchange: Exchange, { body }: Response): AsyncGenerator<Uint8Array, void> {
    // Safari cannot iterate over a stream.
    const reader = body?.getReader();
    for (let read = await reader?.read(); read?.value !== undefined; read = await reader?.read()) {
      if (read.value.length >= BULK_CHUNK_BYTES) this.progress++;
      exchange.chunks++;
      yield read.value;
    }
    this.#idle.release();
  }

  #post(
    { path, body }: { readonly path: string; readonly body: Uint8Array },
    more: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<Response> {
    const { url, fetch } = this.#options;
    const headers = { "Content-Type": "application/json", ...more };
    const pool = !this.isInBrowser && url.startsWith("https:") && WITHOUT_HTTP2;
    // Do not follow redirects. A redirect could carry a password to another host, or turn the POST into a GET.
    return fetch(url + path, {
      method: "POST",
      headers,
      body: body as Uint8Array<ArrayBuffer>,
      signal,
      redirect: "manual",
      ...pool,
    });
  }

  /**
   * Tests once whether the member's CORS rules allow the `hasleader` header. Quorate allows it, but etcd does not. A
   * CORS refusal looks like a network failure. To tell the two apart, a failed test is repeated without the header.
   */
  #maySendHasLeader(): Promise<boolean> {
    const ask = async (headers: Readonly<Record<string, string>>): Promise<boolean> => {
      const request = requestOf(ClusterService.memberList, { linearizable: false });
      await (await this.#post(request, headers, this.#lifetime.signal)).arrayBuffer();
      return HAS_LEADER in headers;
    };
    this.#acceptsHasLeader ??= ask({ [HAS_LEADER]: "false" }).catch(() => ask({}));
    return this.#acceptsHasLeader;
  }

  #startWaiting(): void {
    for (const start of this.#waiting) {
      if (this.#callsInFlight >= MAX_CALLS_IN_FLIGHT) return;
      this.#waiting.delete(start);
      start();
    }
  }

  #countStreams(change: number): number {
    const count = (streamsByOrigin.get(this.#origin) ?? 0) + change;
    if (count === 0) streamsByOrigin.delete(this.#origin);
    else streamsByOrigin.set(this.#origin, count);
    return count;
  }

  #reportIfClosed(): void {
    const why = this.#closing;
    if (why === undefined || this.#open.size > 0 || this.#lifetime.signal.aborted) return;
    this.#lifetime.abort();
    queueMicrotask(() => this.#options.onClosed(why));
  }

  /**
   * Describes a failure of `fetch`. Node provides the cause. A browser hides it from scripts, so a CORS hint is added.
   */
  #explain(error: unknown): string {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : "";
    const hint = this.#isCrossOrigin ? ` (is it running, and does its --cors allow ${this.#options.pageOrigin}?)` : "";
    return (cause || messageOf(error)) + hint;
  }
}

/** Blocks the reading of a stream while its consumer has paused it. */
class Valve {
  /** Resolves when reading may continue. It is undefined while the valve is open. */
  opened: Promise<void> | undefined;
  #release: () => void = ignore;

  shut(): void {
    this.opened ??= new Promise((resolve) => {
      this.#release = resolve;
    });
  }

  open(): void {
    this.opened = undefined;
    this.#release();
  }
}

/** Splits a response body into JSON values. It reads the next chunk only after all earlier values were consumed. */
async function* valuesIn(chunks: AsyncGenerator<Uint8Array, void>): AsyncGenerator<Uint8Array, void> {
  const values = new JsonValues(MAX_MESSAGE_BYTES);
  for (let isLast = false; !isLast;) {
    const chunk = (await chunks.next()).value;
    if (chunk === undefined) isLast = true;
    else values.push(chunk);
    for (let json = values.next(isLast); json !== undefined; json = values.next(isLast)) yield json;
  }
}

function unavailable(message: string): Status {
  return { code: StatusCode.Unavailable, message };
}

function tooManyStreams(origin: string): StatusError {
  const limit = `a page can have at most ${MAX_PLAIN_STREAMS} watches open at ${origin}`;
  return new StatusError(StatusCode.FailedPrecondition, `${limit}: watch a common prefix, or use https with HTTP/2`);
}
