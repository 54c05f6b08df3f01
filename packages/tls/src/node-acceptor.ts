/**
 * Admits the connections of a port: applies the connection limits, lets only a few begin in each turn of the event
 * loop, and performs the TLS handshake. It does not know the protocol.
 */
import type { Server as HttpServer } from "node:http";
import type { Socket } from "node:net";
import { Admission, type AdmissionBounds } from "./admission.ts";
import { descriptorBudget, type PortKind } from "./node-descriptors.ts";
import { type HandshakeOptions, runHandshake } from "./node-handshake.ts";

export type AcceptorOptions = AdmissionBounds & {
  /** Whether the connections count against the file descriptors set aside for clients (the default) or for peers. */
  readonly kind?: PortKind;
  /** Undefined for a plaintext port. */
  readonly secure?: HandshakeOptions | undefined;
  /** If set on a TLS port, it receives the connections that do not start with a TLS handshake. */
  readonly plain?: ((socket: Socket) => void) | undefined;
  /** Returns why a new connection must be refused, if it must. It sees the socket before the TLS handshake. */
  readonly objection?: ((socket: Socket) => string | undefined) | undefined;
  /** How long a handshake may take. */
  readonly handshakeTimeoutMs: number;
  /** Called with the address and the reason when a connection is refused, or displaces another at a limit. */
  readonly onRefused?: ((remoteAddress: string, why: string) => void) | undefined;
};

/** The first byte of a TLS handshake. No HTTP request starts with it. */
const HANDSHAKE_RECORD = 22;
/** Every layer of a port listens for the end of a connection. With more than 10 listeners, Node would report a leak. */
const MAX_LISTENERS = 20;
/** A handshake or a first request takes up to some milliseconds, and all clients may reconnect at once. */
const BEGINNINGS_PER_TURN = 8;

export class Acceptor {
  readonly #options: AcceptorOptions;
  readonly #admission: Admission<Socket>;
  readonly #descriptors = descriptorBudget();
  /** Maps a TLS socket to the underlying TCP socket. */
  readonly #accepted = new WeakMap<Socket, Socket>();
  /** The connections that have begun in this turn, and those that wait. The limit on connections applies. */
  #begun = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(options: AcceptorOptions) {
    this.#options = options;
    this.#admission = new Admission(options);
  }

  /** Calls `deliver` once the connection is admitted and its handshake is done. */
  receive(raw: Socket, deliver: (socket: Socket) => void): void {
    const { secure, plain, maxConnections, onRefused } = this.#options;
    raw.setMaxListeners(MAX_LISTENERS);
    raw.on("error", () => raw.destroy());
    const objection = this.#options.objection?.(raw);
    if (objection !== undefined) {
      onRefused?.(raw.remoteAddress ?? "", objection);
      return void raw.destroy();
    }
    if (this.#admission.isFull)
      onRefused?.(raw.remoteAddress ?? "", `too many connections for this port's limit of ${maxConnections}`);
    if (!this.#admission.enter(raw)) return;
    raw.once("close", () => this.#admission.leave(raw));
    if (!this.#takeDescriptor(raw)) return;
    if (secure === undefined) return deliver(raw);
    const timer = setTimeout(() => raw.destroy(), this.#options.handshakeTimeoutMs).unref();
    raw.once("close", () => clearTimeout(timer));
    const passed = (next: (socket: Socket) => void) => (socket: Socket) => {
      clearTimeout(timer);
      next(socket);
    };
    raw.once("data", (chunk: Buffer) => {
      raw.pause();
      raw.unshift(chunk);
      if (plain === undefined || chunk[0] === HANDSHAKE_RECORD)
        return this.inTurn(() => raw.destroyed || this.#secure(raw, secure, passed(deliver)));
      passed(plain)(raw);
      raw.resume();
    });
  }

  /** Calls `begin` now, or in a later turn of the event loop if enough connections have begun in this one. */
  inTurn(begin: () => void): void {
    if (this.#begun === BEGINNINGS_PER_TURN) return void this.#waiting.push(begin);
    if (this.#begun++ === 0)
      setImmediate(() => {
        this.#begun = 0;
        for (const next of this.#waiting.splice(0, BEGINNINGS_PER_TURN)) this.inTurn(next);
      });
    begin();
  }

  /** Marks a connection as legitimate, so that it is not evicted to make way for new ones. */
  prove(socket: Socket): void {
    const raw = this.#accepted.get(socket) ?? socket;
    this.#admission.prove(raw);
    this.#descriptors.prove(raw);
  }

  /** Closes the connections that have not yet sent a request or a valid certificate. */
  close(): void {
    this.#admission.closeUnproven();
  }

  #takeDescriptor(raw: Socket): boolean {
    const { kind = "client", onRefused } = this.#options;
    const { limit } = this.#descriptors;
    return this.#descriptors.admit(raw, kind, this.#admission.size, () => {
      const why = `too many ${kind} connections for a limit of ${limit} open files; raise it (ulimit -n)`;
      onRefused?.(raw.remoteAddress ?? "", why);
    });
  }

  #secure(raw: Socket, secure: HandshakeOptions, deliver: (socket: Socket) => void): void {
    const remoteAddress = raw.remoteAddress ?? "";
    runHandshake(raw, secure, {
      accepted: (socket) => {
        this.#accepted.set(socket, raw);
        // The client has shown a valid certificate, so do not close this connection to admit new ones.
        if (secure.asksClients) this.prove(raw);
        deliver(socket);
      },
      refused: (why) => this.#options.onRefused?.(remoteAddress, why),
    });
  }
}

/**
 * Applies an `Acceptor`'s connection limits and TLS handshake to a node:http server. Once a connection has sent a
 * request, it is never closed to admit another.
 */
export function guardHttp(server: HttpServer, options: AcceptorOptions): void {
  const acceptor = new Acceptor(options);
  const serve = server.listeners("connection");
  server.removeAllListeners("connection");
  server.on("connection", (raw: Socket) => {
    acceptor.receive(raw, (socket) => {
      for (const listener of serve) listener.call(server, socket);
    });
  });
  server.prependListener("request", ({ socket }) => acceptor.prove(socket));
  const close = server.close.bind(server);
  server.close = (callback) => {
    acceptor.close();
    return close(callback);
  };
}
