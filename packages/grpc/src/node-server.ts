/**
 * A gRPC server on one port, plaintext or TLS, optionally shared with an HTTP/1.1 server. A connection's protocol is
 * detected by ALPN or by its first bytes: no HTTP/1.1 request begins with the HTTP/2 preface.
 */
import type { Server as Http1Server } from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import type { TlsOptions } from "node:tls";
import { ChunkQueue, type ConnectionBudget } from "@quorate/base";
import { Acceptor, type HandshakeOptions, handshakeOf, isTlsSocket } from "@quorate/tls";
import type { Exchange } from "./call-context.ts";
import type { HttpHandler } from "./http-exchange.ts";
import type { HttpStreams } from "./http-stream.ts";
import { PREFACE } from "./http2/frame.ts";
import { DEFAULT_LIMITS, type Limits } from "./http2/limits.ts";
import { type KeepaliveOptions, SERVER_KEEPALIVE } from "./http2/ping-policy.ts";
import { Link } from "./node-link.ts";
import { Turn } from "./node-turn.ts";
import type { RequestHead } from "./request-head.ts";
import type { Router, ServerMethod } from "./router.ts";
import { type OnFields, ServerConnection } from "./server-connection.ts";

export type GrpcServerOptions = {
  readonly router: Router;
  readonly limits?: Partial<Limits>;
  readonly keepalive?: Partial<KeepaliveOptions>;
  /** The size limit of a request message; etcd's default is 2 MiB. */
  readonly maxReceiveBytes?: number;
  /** Serves requests over HTTP/2 that are not gRPC. */
  readonly http?: HttpHandler;
  /** Serves the plain HTTP requests whose bodies or responses are streamed. */
  readonly httpStreams?: HttpStreams | undefined;
  /** Takes the connections that speak HTTP/1.1. It does not listen itself. */
  readonly http1?: Http1Server;
  readonly tls?: TlsOptions | HandshakeOptions;
  /** With `tls`, this server receives the connections that begin without a TLS handshake. It does not listen itself. */
  readonly plain?: GrpcServer;
  /**
   * The limit on open sockets. Above it, the oldest socket that has sent nothing is closed. If there is no such socket,
   * the new socket is closed.
   */
  readonly maxConnections?: number;
  /** The limit on sockets that have sent neither data nor a certificate. Above it the oldest is closed. */
  readonly maxHandshakes?: number;
  /** Returns why a new connection must be refused, if it must. */
  readonly objection?: ((socket: Socket) => string | undefined) | undefined;
  /** Returns the budget of a connection that `objection` has seen. */
  readonly budgetOf?: ((socket: Socket) => ConnectionBudget | undefined) | undefined;
  /** Called with the address and the cause of a failed handshake. */
  readonly onRefused?: (remoteAddress: string, why: string) => void;
  /** Computes the `peer` of the calls on a socket. Default: the remote address and port. */
  readonly describePeer?: (socket: Socket) => unknown;
  /** The buffer pool, timers and I/O scheduling to share with other servers and clients of this process. */
  readonly turn?: Turn;
  /** The interval at which connections check their timeouts. */
  readonly tickMs?: number;
  /** Receives the metadata that clients send, for diagnosing faulty clients. */
  readonly onFields?: OnFields | undefined;
  /** Called with the reason when a connection has closed. */
  readonly onConnectionClosed?: (why: string) => void;
};

const DEFAULT_MAX_RECEIVE_BYTES = 2 * 1024 * 1024;
const DEFAULT_MAX_CONNECTIONS = 65_536;
/** The limit is high because all clients of a member may reconnect at once after it restarts. */
const DEFAULT_MAX_HANDSHAKES = 10_000;
/** The listen backlog, which Linux caps at `net.core.somaxconn`. Node's default is 511. */
const BACKLOG = 65_535;
const DEFAULT_TICK_MS = 1_000;
/**
 * `hold` leaves new connections unanswered and buffers their input, up to this limit per connection. A correct client
 * stays below the limit, because flow control allows only half as much until the server has sent its SETTINGS.
 */
const MAX_HELD_BYTES = 128 * 1024;
const SUSPENDED = "the server is suspended";

/** What happens to a new HTTP/2 connection. */
type Admission = "accept" | "hold" | "refuse";
type ServerLink = { readonly link: Link<Exchange, RequestHead<ServerMethod>>; readonly core: ServerConnection };

export class GrpcServer {
  readonly #options: GrpcServerOptions;
  readonly #limits: Limits;
  readonly #turn: Turn;
  readonly #server: Server;
  readonly #links = new Set<ServerLink>();
  /** All open sockets, of any protocol. */
  readonly #sockets = new Set<Socket>();
  readonly #acceptor: Acceptor;
  #ticker: NodeJS.Timeout | undefined;
  #closing = false;
  #admission: Admission = "accept";
  /**
   * One function for each connection that `hold` left unanswered. The function serves or refuses that connection.
   * `maxConnections` bounds the size of this set.
   */
  readonly #held = new Set<() => void>();
  /**
   * The connections that `suspend` left open at a handler's request. Each value is a function to close the connection.
   */
  readonly #retained = new Map<ServerLink, () => void>();
  #onEmpty: (() => void) | undefined;

  constructor(options: GrpcServerOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#turn = options.turn ?? new Turn();
    const { tls, plain, maxConnections = DEFAULT_MAX_CONNECTIONS, maxHandshakes = DEFAULT_MAX_HANDSHAKES } = options;
    this.#acceptor = new Acceptor({
      maxConnections,
      maxNewcomers: maxHandshakes,
      objection: options.objection,
      handshakeTimeoutMs: this.#limits.handshakeTimeoutMs,
      secure: tls === undefined ? undefined : this.#handshakeOf(tls),
      plain: plain === undefined ? undefined : (socket) => plain.serve(socket),
      onRefused: (remoteAddress, why) => {
        options.onRefused?.(remoteAddress, why);
        options.onConnectionClosed?.(why);
      },
    });
    this.#server = createServer({ noDelay: true }, (socket) => this.serve(socket));
    // node:http starts to enforce its timeouts on slow requests only after this event.
    options.http1?.emit("listening");
    // node:http closes only the connections that are idle when it closes. Any other would be kept alive until the grace
    // period ends, and its client would send further requests on it.
    options.http1?.on("request", ({ socket }, response) =>
      response.on("finish", () => {
        if (this.#closing) socket.destroySoon();
      }),
    );
  }

  /** HTTP/2 connections that are open. */
  get connectionCount(): number {
    return this.#links.size;
  }

  /**
   * Starts to listen, and resolves with the bound address.
   * @param at a port (0 for any free port) or the path of a unix socket.
   * @param host the address to bind. Default: all addresses.
   */
  listen(at: number | string, host?: string): Promise<AddressInfo> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen({ ...(typeof at === "string" ? { path: at } : { port: at, host }), backlog: BACKLOG }, () => {
        this.#server.off("error", reject);
        this.#server.on("error", (error) => this.#options.onConnectionClosed?.(error.message));
        const address = this.#server.address() as AddressInfo | string;
        resolve(typeof address === "string" ? { address, family: "unix", port: 0 } : address);
      });
    });
  }

  /** Serves an accepted socket, which may come from another listener. */
  serve(socket: Socket): void {
    this.#ticker ??= setInterval(() => this.#tick(), this.#options.tickMs ?? DEFAULT_TICK_MS).unref();
    this.#own(socket);
    this.#acceptor.receive(socket, (ready) => this.#sniff(ready));
  }

  /**
   * Leaves new HTTP/2 connections unanswered until `resume` or `suspend`, so that their clients send no calls. A held
   * connection works as soon as the server resumes, whereas a closed one lets a client behind a load balancer try
   * another member.
   */
  hold(): void {
    this.#admit("hold");
  }

  /**
   * Closes HTTP/2 connections within `graceMs` and accepts none until `resume`. HTTP/1.1 is still served.
   * @param keptPaths the methods whose calls may continue on a retained connection. A handler retains its connection by
   *   calling `retainConnection`. The connection's other calls are ended. If the list is empty, all connections close.
   * @param movedPaths methods without side effects. A closing connection refuses unanswered calls of these methods,
   *   which makes gRPC clients retry the calls on another connection.
   */
  async suspend(graceMs: number, keptPaths: readonly string[] = [], movedPaths: readonly string[] = []): Promise<void> {
    this.#admit("refuse");
    const ends = [...this.#links].map((entry) => {
      if (keptPaths.length === 0 || !entry.core.isRetained) return dismiss(entry, movedPaths);
      this.#retained.set(entry, () => setTimeout(dismiss(entry, movedPaths), graceMs, SUSPENDED).unref());
      return entry.core.prepareEnd(keptPaths);
    });
    if (ends.length === 0) return;
    await new Promise((resolve) => setTimeout(resolve, graceMs).unref());
    for (const end of ends) end(SUSPENDED);
  }

  resume(): void {
    this.#retained.clear();
    this.#admit("accept");
  }

  /** Stops accepting calls, waits up to `graceMs` for the open calls, and then destroys the remaining connections. */
  close(graceMs: number): Promise<void> {
    this.#closing = true;
    if (this.#admission === "hold") this.#admit("refuse");
    this.#server.close();
    this.#options.http1?.close();
    this.#acceptor.close();
    for (const { core } of this.#links) core.connection.drain();
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.destroyConnections(), graceMs);
      this.#onEmpty = () => {
        clearTimeout(timer);
        clearInterval(this.#ticker);
        this.#ticker = undefined;
        resolve();
      };
      this.#checkEmpty();
    });
  }

  /**
   * Returns the TLS handshake options. After `hold` or `suspend`, the server does not serve HTTP/2, so ALPN then
   * prefers HTTP/1.1. Kubernetes probes offer both protocols, and would otherwise get no response.
   */
  #handshakeOf(tls: TlsOptions | HandshakeOptions): HandshakeOptions {
    const usual = handshakeOf(tls, ["h2", "http/1.1"]);
    const prefersHttp1 = (): boolean => this.#admission !== "accept" && this.#options.http1 !== undefined;
    return {
      ...usual,
      get settings() {
        return { ...usual.settings, ...(prefersHttp1() && { ALPNProtocols: ["http/1.1", "h2"] }) };
      },
    };
  }

  #admit(admission: Admission): void {
    this.#admission = admission;
    for (const release of [...this.#held]) release();
  }

  /** Leaves a connection unanswered for now. Its input is still read and buffered, so that we notice if it closes. */
  #holdSocket(socket: Socket, seen: Buffer): void {
    const chunks = new ChunkQueue();
    chunks.push(seen);
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      if (chunks.byteLength > MAX_HELD_BYTES) socket.destroy();
    };
    const release = (): void => {
      this.#held.delete(release);
      socket.off("data", onData).off("close", release);
      if (!socket.destroyed) this.#speakHttp2(socket, Buffer.concat(chunks.drain()));
    };
    this.#held.add(release);
    socket.on("data", onData).on("close", release);
  }

  #own(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => socket.destroy());
    socket.on("close", () => {
      this.#sockets.delete(socket);
      this.#checkEmpty();
    });
  }

  /** Waits for the bytes that tell HTTP/2 from HTTP/1.1. */
  #sniff(socket: Socket): void {
    const { http1 } = this.#options;
    const isAgreed = http1 === undefined || (isTlsSocket(socket) && socket.alpnProtocol === "h2");
    let seen: Buffer = Buffer.alloc(0);
    const timer = setTimeout(() => socket.destroy(), this.#limits.handshakeTimeoutMs).unref();
    const settle = (): void => {
      clearTimeout(timer);
      socket.off("data", onData);
      socket.off("close", settle);
    };
    const onData = (chunk: Buffer): void => {
      seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
      const length = Math.min(seen.length, PREFACE.length);
      const isHttp2 = isAgreed || seen.compare(PREFACE, 0, length, 0, length) === 0;
      if (isHttp2 && !isAgreed && length < PREFACE.length) return;
      settle();
      this.#acceptor.prove(socket);
      if (isHttp2) return this.#speakHttp2(socket, seen);
      socket.pause();
      socket.unshift(seen);
      this.#acceptor.inTurn(() => {
        if (socket.destroyed) return;
        http1.emit("connection", socket);
        socket.resume();
      });
    };
    socket.on("error", destroyItself);
    socket.on("data", onData);
    socket.on("close", settle);
  }

  #speakHttp2(socket: Socket, seen: Buffer): void {
    if (this.#admission === "hold") return this.#holdSocket(socket, seen);
    if (this.#admission === "refuse") return void socket.destroy();
    const {
      router,
      keepalive,
      maxReceiveBytes = DEFAULT_MAX_RECEIVE_BYTES,
      http,
      httpStreams,
      describePeer,
      onFields,
    } = this.#options;
    const limits = this.#limits;
    const turn = this.#turn;
    const budget = this.#options.budgetOf?.(socket);
    const link = new Link<Exchange, RequestHead<ServerMethod>>(socket, turn, {
      limits,
      isPaced: true,
      budget,
      onClosed: ({ message }) => {
        this.#links.delete(entry);
        this.#retained.delete(entry);
        this.#options.onConnectionClosed?.(message);
      },
    });
    const peer =
      describePeer === undefined ? { address: socket.remoteAddress, port: socket.remotePort } : describePeer(socket);
    const core = new ServerConnection(
      {
        router,
        limits,
        keepalive: { ...SERVER_KEEPALIVE, ...keepalive },
        maxReceiveBytes,
        http,
        httpStreams,
        onFields,
      },
      {
        pool: turn.pool,
        now: turn.now,
        wake: link.schedule,
        deadlines: turn.deadlines,
        gzip: turn.gzip,
        holdings: turn.holdings,
        budget,
        pace: turn.reads,
        peer,
      },
    );
    const entry = { link, core };
    this.#links.add(entry);
    link.start(core.connection);
    link.receive(seen);
    if (this.#closing) core.connection.drain();
  }

  #tick(): void {
    const nowMs = this.#turn.now();
    for (const { link, core } of this.#links) {
      core.tick(nowMs);
      if (core.connection.reason !== undefined) link.schedule();
    }
    for (const [entry, dismissNow] of this.#retained) {
      if (entry.core.isRetained) continue;
      this.#retained.delete(entry);
      dismissNow();
    }
  }

  /** Closes every connection now, without a GOAWAY. */
  destroyConnections(): void {
    for (const { link } of this.#links) link.destroy("the server was closed");
    for (const socket of this.#sockets) socket.destroy();
  }

  #checkEmpty(): void {
    if (this.#sockets.size === 0) this.#onEmpty?.();
  }
}

/** Unlike a closure in `#sniff`, this listener does not keep the connection's first chunk in memory. */
function destroyItself(this: Socket): void {
  this.destroy();
}

/** Sends a GOAWAY. Returns a function that closes the connection, whether or not its calls have ended. */
function dismiss({ core, link }: ServerLink, movedPaths: readonly string[]): (why: string) => void {
  core.dismiss(movedPaths);
  return (why) => link.destroy(why);
}
