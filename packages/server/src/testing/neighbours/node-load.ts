/** Opens the connections of some behaviours, and records what the server does to them. It checks nothing. */
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import type { Behaviour } from "./behaviour.ts";
import { type ConnectionPlan, DROPPED, type Ending, type LoadConnection, REFUSED } from "./load-connection.ts";
import { Http1Connection } from "./node-http1-connection.ts";
import { Http2Connection } from "./node-http2-connection.ts";
import { requestsOf, WRITE_PREFIX } from "./node-requests.ts";

export type Target = {
  readonly port: number;
  readonly tlsPort: number;
  readonly proxyPort: number;
  readonly ca: string;
};

/** `key` is what the call would write, if it is a write. */
export type CallEnding = Ending & { readonly behaviour: Behaviour; readonly key: string };

/** More connections at once could overflow the listen queue, which looks like a refusal. */
const CONNECT_AT_ONCE = 64;

export class Load {
  readonly endings: CallEnding[] = [];
  /** What the server has refused or dropped for lack of memory. */
  readonly refusals: Set<string> = new Set();
  readonly #target: Target;
  readonly #name: string;
  readonly #connections: LoadConnection[] = [];
  /** `tcp` is the socket under `socket` if that has TLS, and otherwise the same. */
  readonly #sockets: { readonly tcp: Socket; readonly socket: Socket }[] = [];
  #isCancelled = false;

  /** @param name keeps the keys of this load apart from those of others. */
  constructor(target: Target, name: string) {
    this.#target = target;
    this.#name = name;
  }

  get isDelivered(): boolean {
    return this.#connections.every(({ isDelivered }) => isDelivered);
  }

  /** The bytes that have been sent and received. */
  get traffic(): number {
    return this.#sockets.reduce((sum, { socket }) => sum + socket.bytesRead + (socket.bytesWritten || 0), 0);
  }

  get tlsConnections(): number {
    return this.#sockets.filter(({ tcp, socket }) => socket !== tcp && !socket.destroyed).length;
  }

  /** Opens all connections, and then starts their calls together. */
  async start(behaviours: readonly Behaviour[]): Promise<void> {
    for (const behaviour of behaviours) await this.#connectAll(behaviour);
    for (const connection of this.#connections) connection.start();
  }

  step(): void {
    for (const connection of this.#connections) connection.step();
  }

  /** Cancels all calls. HTTP/2 connections stay open. */
  cancel(): void {
    this.#isCancelled = true;
    for (const connection of this.#connections) connection.cancel();
  }

  /** Resets the connections, so that the kernel does not deliver what it still has of them. */
  close(): void {
    this.#isCancelled = true;
    for (const { tcp, socket } of this.#sockets) {
      if (!tcp.destroyed && !tcp.connecting && tcp.writable) tcp.resetAndDestroy();
      socket.destroy();
    }
  }

  async #connectAll(behaviour: Behaviour): Promise<void> {
    const requestOf = requestsOf(behaviour);
    for (let i = 1; i <= behaviour.connections && !this.#isCancelled; i++) {
      const prefix = `${WRITE_PREFIX}${this.#name}/${this.#connections.length}/`;
      const plan: ConnectionPlan = {
        behaviour,
        requestOf: (call) => requestOf(prefix + call),
        onEnding: (ending) => this.#onEnding({ ...ending, behaviour, key: prefix + ending.call }),
        onRefusal: (what) => void (this.#isCancelled || this.refusals.add(what)),
      };
      const Connection = behaviour.front.endsWith("h1") ? Http1Connection : Http2Connection;
      this.#connections.push(new Connection(this.#connect(behaviour), plan));
      if (i % CONNECT_AT_ONCE === 0 || i === behaviour.connections)
        await Promise.all(this.#connections.slice(-CONNECT_AT_ONCE).map(({ opened }) => opened));
    }
  }

  #connect({ front, isTls, address }: Behaviour): Socket {
    const { port, tlsPort, proxyPort, ca } = this.#target;
    const place = { host: "127.0.0.1", port: front === "proxy" ? proxyPort : isTls ? tlsPort : port };
    const tcp = connect({ ...place, localAddress: address, noDelay: true }).on("error", () => {});
    const ALPNProtocols = [front.endsWith("h1") ? "http/1.1" : "h2"];
    const socket = isTls ? connectTls({ ...place, socket: tcp, ca, ALPNProtocols }).on("error", () => {}) : tcp;
    this.#sockets.push({ tcp, socket });
    return socket;
  }

  #onEnding(ending: CallEnding): void {
    if (this.#isCancelled) return;
    this.endings.push(ending);
    if (ending.message.includes(REFUSED)) this.refusals.add("a call");
    if (ending.message.includes(DROPPED)) this.refusals.add("a response");
  }
}
