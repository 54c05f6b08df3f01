/**
 * A gRPC server on one port, plaintext or TLS, optionally shared with an HTTP/1.1 server. A connection's protocol is
 * detected by ALPN or by its first bytes: no HTTP/1.1 request begins with the HTTP/2 preface.
 */
import type { Server as Http1Server } from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import type { TlsOptions } from "node:tls";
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
  /** Serves the streaming ones among them. */
  readonly httpStreams?: HttpStreams | undefined;
  /** Takes the connections that speak HTTP/1.1. It does not listen itself. */
  readonly http1?: Http1Server;
  readonly tls?: TlsOptions | HandshakeOptions;
  /** Beside TLS: serves the connections of this port that do not begin with a handshake. It does not listen itself. */
  readonly plain?: GrpcServer;
  /** The limit on open sockets. Above it the oldest silent one is closed, or else the new one. */
  readonly maxConnections?: number;
  /** The limit on sockets that have sent neither data nor a certificate. Above it the oldest is closed. */
  readonly maxHandshakes?: number;
  /** Called with the address and the cause of a failed handshake. */
  readonly onRefused?: (remoteAddress: string, why: string) => void;
  /** What a call's `peer` is; by default the address. */
  readonly describePeer?: (socket: Socket) => unknown;
  /** Shared with other servers and clients of this process. */
  readonly turn?: Turn;
  /** The interval at which connections check their timeouts. */
  readonly tickMs?: number;
  /** Receives the metadata that clients send, for diagnosing faulty clients. */
  readonly onFields?: OnFields | undefined;
  /** A connection ended, and why. */
  readonly onConnectionClosed?: (why: string) => void;
};

const DEFAULT_MAX_RECEIVE_BYTES = 2 * 1024 * 1024;
const DEFAULT_MAX_CONNECTIONS = 65_536;
/** All clients of a member may come at once, after its restart. */
const DEFAULT_MAX_HANDSHAKES = 10_000;
/** The listen backlog, which Linux caps at `net.core.somaxconn`. Node's default is 511. */
const BACKLOG = 65_535;
const DEFAULT_TICK_MS = 1_000;
/** Flow control allows a client half of this before it has the server's SETTINGS. */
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
  /** Every socket, whatever it speaks. */
  readonly #sockets = new Set<Socket>();
  readonly #acceptor: Acceptor;
  #ticker: NodeJS.Timeout | undefined;
  #closing = false;
  #admission: Admission = "accept";
  /** Each function admits a held connection again. They count among the open sockets, which are limited. */
  readonly #held = new Set<() => void>();
  /** The connections that a suspension has left open, each with the grace that its calls get afterwards. */
  readonly #retained = new Map<ServerLink, number>();
  #onEmpty: (() => void) | undefined;

  constructor(options: GrpcServerOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#turn = options.turn ?? new Turn();
    const { tls, plain, maxConnections = DEFAULT_MAX_CONNECTIONS, maxHandshakes = DEFAULT_MAX_HANDSHAKES } = options;
    this.#acceptor = new Acceptor({
      maxConnections,
      maxNewcomers: maxHandshakes,
      handshakeTimeoutMs: this.#limits.handshakeTimeoutMs,
      secure: tls === undefined ? undefined : this.#handshakeOf(tls),
      plain: plain === undefined ? undefined : (socket) => plain.serve(socket),
      onRefused: (remoteAddress, why) => {
        options.onRefused?.(remoteAddress, why);
        options.onConnectionClosed?.(why);
      },
    });
    this.#server = createServer({ noDelay: true }, (socket) => this.serve(socket));
    // Where node:http starts to enforce its own timeouts on slow requests.
    options.http1?.emit("listening");
  }

  /** HTTP/2 connections that are open. */
  get connectionCount(): number {
    return this.#links.size;
  }

  /**
   * Listens, on all addresses without a host. Resolves with the address.
   * @param at a port (0: any) or a socket path.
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

  /** Serves a connection that was accepted, by whatever server. */
  serve(socket: Socket): void {
    this.#ticker ??= setInterval(() => this.#tick(), this.#options.tickMs ?? DEFAULT_TICK_MS).unref();
    this.#own(socket);
    this.#acceptor.receive(socket, (ready) => this.#sniff(ready));
  }

  /** Leaves new HTTP/2 connections unanswered until `resume` or `suspend`, so that their clients send no calls. */
  hold(): void {
    this.#admit("hold");
  }

  /**
   * Closes HTTP/2 connections within `graceMs` and accepts none until `resume`. HTTP/1.1 is still served.
   * @param keptPaths if there are any, a retained connection loses only the calls of other methods. It is closed when
   * it is no longer retained.
   */
  async suspend(graceMs: number, keptPaths: readonly string[] = []): Promise<void> {
    this.#admit("refuse");
    const ends = [...this.#links].map((entry) => {
      if (keptPaths.length === 0 || !entry.core.isRetained) return dismiss(entry);
      this.#retained.set(entry, graceMs);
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

  /** Takes no more calls, waits up to `graceMs` for the open ones, then cuts off what is left. */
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

  /** While HTTP/2 is not served, a client that offers both protocols gets HTTP/1.1. Kubernetes' probes are such. */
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

  /** The socket is still read, because otherwise its end would not be noticed. */
  #holdSocket(socket: Socket, seen: Buffer): void {
    const chunks = [seen];
    let bytes = seen.length;
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > MAX_HELD_BYTES) socket.destroy();
    };
    const release = (): void => {
      this.#held.delete(release);
      socket.off("data", onData).off("close", release);
      if (!socket.destroyed) this.#speakHttp2(socket, Buffer.concat(chunks));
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
      http1.emit("connection", socket);
      socket.resume();
    };
    socket.on("error", () => socket.destroy());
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
    const link = new Link<Exchange, RequestHead<ServerMethod>>(socket, turn, {
      limits,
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
    for (const [entry, graceMs] of this.#retained) {
      if (entry.core.isRetained) continue;
      this.#retained.delete(entry);
      setTimeout(dismiss(entry), graceMs, SUSPENDED).unref();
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

/** Sends a GOAWAY. Returns a function that closes the connection, whether or not its calls have ended. */
function dismiss({ core, link }: ServerLink): (why: string) => void {
  core.connection.drain();
  return (why) => link.destroy(why);
}
