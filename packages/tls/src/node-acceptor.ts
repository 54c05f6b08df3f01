/**
 * A port's door: takes every connection that was accepted through what has to happen before anybody speaks on it, within bounds. It does not
 * know what is spoken inside.
 */
import type { Server as HttpServer } from "node:http";
import type { Socket } from "node:net";
import { Admission, type AdmissionBounds } from "./admission.ts";
import { descriptorBudget, type PortKind } from "./node-descriptors.ts";
import { type HandshakeOptions, shakeHands } from "./node-handshake.ts";

export type DoorOptions = AdmissionBounds & {
  /** Whose share of the process's open files its connections use. Default: that of clients. */
  readonly kind?: PortKind;
  /** Without it the port is plain. */
  readonly secure?: HandshakeOptions | undefined;
  /** Beside TLS: takes the connections that do not begin with a handshake. */
  readonly plain?: ((socket: Socket) => void) | undefined;
  /** How long a handshake may take. */
  readonly handshakeTimeoutMs: number;
  /** Why somebody was turned away, and whose address it was. */
  readonly onRefused?: ((remoteAddress: string, why: string) => void) | undefined;
};

/** The first octet of a TLS handshake; no HTTP begins with it. */
const HANDSHAKE_RECORD = 22;

export class Door {
  readonly #options: DoorOptions;
  readonly #admission: Admission<Socket>;
  readonly #descriptors = descriptorBudget();
  /** What was accepted, by what is spoken on. */
  readonly #accepted = new WeakMap<Socket, Socket>();

  constructor(options: DoorOptions) {
    this.#options = options;
    this.#admission = new Admission(options);
  }

  /** `deliver` gets the connection once it may speak. */
  receive(raw: Socket, deliver: (socket: Socket) => void): void {
    const { secure, plain } = this.#options;
    raw.on("error", () => raw.destroy());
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
    if (plain === undefined) return this.#secure(raw, secure, passed(deliver));
    raw.once("data", (chunk: Buffer) => {
      raw.pause();
      raw.unshift(chunk);
      if (chunk[0] === HANDSHAKE_RECORD) return this.#secure(raw, secure, passed(deliver));
      passed(plain)(raw);
      raw.resume();
    });
  }

  /** The connection has shown what it is here for: it keeps its place. */
  prove(socket: Socket): void {
    const raw = this.#accepted.get(socket) ?? socket;
    this.#admission.prove(raw);
    this.#descriptors.prove(raw);
  }

  /** Ends what has shown nothing. */
  close(): void {
    this.#admission.endNewcomers();
  }

  #takeDescriptor(raw: Socket): boolean {
    const { kind = "client", onRefused } = this.#options;
    // A closed socket has no address.
    const { remoteAddress = "" } = raw;
    if (this.#descriptors.admit(raw, kind, this.#admission.size)) return true;
    const { limit } = this.#descriptors;
    onRefused?.(remoteAddress, `too many ${kind} connections for a limit of ${limit} open files; raise it (ulimit -n)`);
    return false;
  }

  #secure(raw: Socket, secure: HandshakeOptions, deliver: (socket: Socket) => void): void {
    const remoteAddress = raw.remoteAddress ?? "";
    shakeHands(raw, secure, {
      accepted: (socket) => {
        this.#accepted.set(socket, raw);
        // A good certificate is proof enough.
        if (secure.asksClients) this.prove(raw);
        deliver(socket);
      },
      refused: (why) => this.#options.onRefused?.(remoteAddress, why),
    });
  }
}

/** Puts a door in front of a server of node:http, whose connections prove themselves by a request. */
export function guardHttp(server: HttpServer, options: DoorOptions): void {
  const door = new Door(options);
  const serve = server.listeners("connection");
  server.removeAllListeners("connection");
  server.on("connection", (raw: Socket) => {
    door.receive(raw, (socket) => {
      for (const listener of serve) listener.call(server, socket);
    });
  });
  server.prependListener("request", ({ socket }) => door.prove(socket));
  const close = server.close.bind(server);
  server.close = (callback) => {
    door.close();
    return close(callback);
  };
}
