/** A gRPC client on one socket. It reports a lost connection, and never reconnects: that is up to the caller. */
import { connect as connectNet, isIP, type Socket } from "node:net";
import { connect as connectTls, type ConnectionOptions as TlsConnectionOptions } from "node:tls";
import { clientOptions, lookup } from "@quorate/tls";
import type { CallListener, ClientCall } from "./client-call.ts";
import { type CallOptions, ClientConnection, type UnaryCallback } from "./client-connection.ts";
import { ErrorCode } from "./http2/frame.ts";
import { DEFAULT_LIMITS, type Limits } from "./http2/limits.ts";
import { CLIENT_KEEPALIVE, type KeepaliveOptions } from "./http2/ping-policy.ts";
import type { MethodDescriptor } from "./method.ts";
import { Link } from "./node-link.ts";
import { Turn } from "./node-turn.ts";
import type { ResponseHead } from "./response-head.ts";

export type GrpcClientOptions = {
  readonly host: string;
  readonly port: number;
  /** A unix socket to connect to instead. `host` is then only the name for TLS. */
  readonly path?: string;
  /** An IP address of `host`, which saves the lookup. */
  readonly address?: string | undefined;
  /** The value of the ":authority" header. Default: `host:port`. */
  readonly authority?: string;
  /** The TLS options. Without them the connection is plaintext. */
  readonly tls?: TlsConnectionOptions;
  readonly limits?: Partial<Limits>;
  readonly keepalive?: Partial<KeepaliveOptions>;
  /** The size limit of a response message. Default: the largest int32, as in etcd's client. */
  readonly maxReceiveBytes?: number;
  readonly maxWaitingCalls?: number;
  readonly userAgent?: string;
  /** The connect timeout. Default: the operating system's. */
  readonly connectMs?: number;
  readonly turn?: Turn;
  readonly tickMs?: number;
  /** For tests: an odd number near 2^31 leaves the connection only a few stream IDs. */
  readonly firstStreamId?: number;
  /** For tests: the address to connect from. */
  readonly localAddress?: string;
  /** Called at most once, when the server has responded. From then on calls are sent at once. */
  readonly onReady?: () => void;
  /** Called once, when the connection is lost or could not be established. */
  readonly onClosed?: (why: string) => void;
};

const MAX_INT32 = 2 ** 31 - 1;
const DEFAULT_MAX_WAITING_CALLS = 10_000;
const DEFAULT_TICK_MS = 1_000;
/**
 * A client has larger windows than a server, because it receives only data that it asked for: large responses,
 * snapshots and the events of many watches.
 */
const CLIENT_WINDOWS: Partial<Limits> = {
  streamWindowBytes: 1024 * 1024,
  connectionWindowBytes: 4 * 1024 * 1024,
  maxWindowBytes: 16 * 1024 * 1024,
  maxConcurrentStreams: 0,
};

type Call = ClientCall<never, unknown>;

export class GrpcClient {
  readonly #core: ClientConnection;
  readonly #link: Link<Call, ResponseHead>;
  readonly #ticker: NodeJS.Timeout;
  readonly #turn: Turn;

  /** `onChange` is used by `ConnectionGroup`. See `ClientConnectionDeps` for when it is called. */
  constructor(options: GrpcClientOptions, onChange?: () => void) {
    const { host, port, tls, localAddress } = options;
    const limits: Limits = { ...DEFAULT_LIMITS, ...CLIENT_WINDOWS, ...options.limits };
    const turn = options.turn ?? new Turn();
    this.#turn = turn;
    const address =
      options.path === undefined
        ? { host: options.address ?? host, port, lookup, ...(localAddress && { localAddress }) }
        : { host, path: options.path };
    const socket =
      tls === undefined
        ? connectNet({ ...address, noDelay: true })
        : connectTls({ ...address, ...serverNameOf(host), ALPNProtocols: ["h2"], ...cachedClientOptions(tls), ...tls });
    if (options.connectMs !== undefined) limitConnecting(socket, options.connectMs, tls !== undefined);
    this.#link = new Link(socket, turn, {
      limits,
      closesSoon: true,
      onClosed: ({ message }) => {
        clearInterval(this.#ticker);
        this.#core.failWaiting(`connection lost: ${message}`);
        options.onClosed?.(message);
      },
    });
    this.#core = new ClientConnection(
      {
        limits,
        keepalive: { ...CLIENT_KEEPALIVE, ...options.keepalive },
        maxReceiveBytes: options.maxReceiveBytes ?? MAX_INT32,
        maxWaitingCalls: options.maxWaitingCalls ?? DEFAULT_MAX_WAITING_CALLS,
        authority: options.authority ?? `${host}:${port}`,
        isTls: tls !== undefined,
        userAgent: options.userAgent ?? "grpc-quorate",
        firstStreamId: options.firstStreamId,
      },
      {
        pool: turn.pool,
        now: turn.now,
        wake: this.#link.schedule,
        deadlines: turn.deadlines,
        onReady: options.onReady,
        onChange,
      },
    );
    this.#link.start(this.#core.connection);
    this.#ticker = setInterval(() => this.#tick(), options.tickMs ?? DEFAULT_TICK_MS).unref();
  }

  /** Whether the client accepts no more calls. The caller must then create a new client. */
  get isClosing(): boolean {
    return this.#core.isClosing;
  }

  /** @internal */
  get core(): ClientConnection {
    return this.#core;
  }

  /** @internal The server's IP address, while a TCP connection is open. */
  get address(): string | undefined {
    return this.#link.socket.remoteAddress;
  }

  /** A unary call. `callback` is called exactly once, and synchronously only if the connection is already lost. */
  unary<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    request: Req,
    options: CallOptions,
    callback: UnaryCallback<Res>,
  ): ClientCall<Req, Res> {
    const call = this.#core.unary(descriptor, request, options, callback);
    this.#link.schedule();
    return call;
  }

  /** A call in which either side may stream. */
  stream<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    options: CallOptions,
    listener: CallListener<Res>,
  ): ClientCall<Req, Res> {
    const call = this.#core.stream(descriptor, options, listener);
    this.#link.schedule();
    return call;
  }

  /** Ends the connection at once; open calls end with Unavailable. */
  close(): void {
    this.#core.connection.fail(ErrorCode.NoError, "the client closed it");
    this.#link.schedule();
  }

  /** Closes the connection once the last open call has ended. Do not start further calls. */
  drain(): void {
    this.#core.connection.drain();
    this.#link.schedule();
  }

  /** @internal Closes the socket without waiting for the server. */
  destroy(why: string): void {
    this.#link.destroy(why);
  }

  #tick(): void {
    const nowMs = this.#turn.now();
    this.#core.tick(nowMs);
    if (this.#core.connection.reason !== undefined) this.#link.schedule();
  }
}

let lastTls: { readonly settings: string; readonly options: ReturnType<typeof clientOptions> } | undefined;

/**
 * Caches the last result of `clientOptions`. Parsing the system's CAs for each dial would block the event loop just
 * when a lost connection must be replaced.
 */
function cachedClientOptions(tls: TlsConnectionOptions): ReturnType<typeof clientOptions> {
  // Without `ca`, the result depends on files that may have changed.
  if (tls.ca === undefined) return clientOptions(tls);
  const settings = JSON.stringify(tls);
  if (lastTls?.settings !== settings) lastTls = { settings, options: clientOptions(tls) };
  return lastTls.options;
}

function limitConnecting(socket: Socket, ms: number, isTls: boolean): void {
  const timer = setTimeout(() => socket.destroy(new Error(`no connection within ${ms} ms`)), ms);
  socket.once(isTls ? "secureConnect" : "connect", () => clearTimeout(timer));
  socket.once("close", () => clearTimeout(timer));
}

/** Sets the SNI name, because load balancers route by it and Node sends none by default. SNI forbids IP addresses. */
function serverNameOf(host: string): { readonly servername?: string } {
  return isIP(host) === 0 && host !== "" ? { servername: host } : {};
}
