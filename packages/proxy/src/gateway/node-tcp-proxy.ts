/**
 * Forwards TCP connections to endpoints byte for byte, so TLS is end to end. Owns the connections and the retries;
 * EndpointList picks the endpoints.
 */
import { randomBytes } from "node:crypto";
import { createServer, type Server, type Socket } from "node:net";
import { MAX_TIMER_MS, Prng } from "@quorate/base";
import { formatGoDuration, type MemberUrl } from "@quorate/flags";
import { listenOn } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import { descriptorBudget } from "@quorate/tls";
import { type Endpoint, EndpointList, formatEndpoint } from "./endpoint-list.ts";
import { dial, SOCKET_OPTIONS } from "./node-dial.ts";

/** The limit on concurrent connections. Each connection takes two sockets and their buffers. */
const MAX_CONNECTIONS = 10_000;
/** The minimum interval between probes of an endpoint that is down. */
const MIN_DELAY_MS = 100;
const SEED_BYTES = 8;

export type TcpProxyOptions = {
  readonly endpoints: readonly Endpoint[];
  /** How long to wait before probing a failed endpoint again. */
  readonly retryDelayMs: number;
  readonly logger: StructuredLogger;
  readonly maxConnections?: number;
};

export class TcpProxy {
  readonly #endpoints: EndpointList;
  readonly #retryDelayMs: number;
  readonly #logger: StructuredLogger;
  readonly #server: Server;
  /** The open client sockets. Closing one also closes its socket to the endpoint. */
  readonly #clients = new Set<Socket>();
  readonly #retries = new Map<Endpoint, NodeJS.Timeout>();
  #isFull = false;

  constructor({ endpoints, retryDelayMs, logger, maxConnections = connectionLimit() }: TcpProxyOptions) {
    const draws = new Prng(randomBytes(SEED_BYTES).toString("hex"));
    this.#endpoints = new EndpointList(endpoints, () => draws.uint32() / 2 ** 32);
    this.#retryDelayMs = Math.min(Math.max(retryDelayMs, MIN_DELAY_MS), MAX_TIMER_MS);
    this.#logger = logger;
    this.#server = createServer(SOCKET_OPTIONS, (client) => this.#accept(client));
    this.#server.maxConnections = maxConnections;
    this.#server.on("drop", () => this.#dropped(maxConnections));
  }

  /**
   * @returns the port that the proxy listens on.
   * @throws StartError `ListenFailed`.
   */
  listen(url: MemberUrl): Promise<number> {
    return listenOn(this.#server, url);
  }

  /** Closes all connections. */
  async close(): Promise<void> {
    for (const timer of this.#retries.values()) clearTimeout(timer);
    this.#retries.clear();
    const closed = new Promise((done) => this.#server.close(done));
    for (const client of this.#clients) client.destroy();
    await closed;
  }

  #accept(client: Socket): void {
    this.#isFull = false;
    this.#clients.add(client);
    // Errors can be ignored, because a "close" event follows every error.
    client.on("error", () => {});
    client.on("close", () => this.#clients.delete(client));
    this.#connect(client, new Set());
  }

  #connect(client: Socket, tried: Set<Endpoint>): void {
    const endpoint = this.#endpoints.next(tried);
    if (endpoint === undefined) {
      client.destroy();
      return;
    }
    const cancel = dial(endpoint, (result) => {
      client.off("close", cancel);
      if (result.kind === "connected") {
        this.#reachable(endpoint);
        join(client, result.socket);
      } else if (result.isLocalError) {
        this.#logger.error("cannot connect to any endpoint", { error: result.error });
        client.destroy();
      } else {
        this.#failed(endpoint, result.error);
        this.#connect(client, tried.add(endpoint));
      }
    });
    client.on("close", cancel);
  }

  #failed(endpoint: Endpoint, error: Error): void {
    const [address, interval] = [formatEndpoint(endpoint), formatGoDuration(this.#retryDelayMs)];
    if (this.#endpoints.isActive(endpoint)) {
      this.#logger.warn("deactivated endpoint", { address, interval, error });
    }
    this.#endpoints.deactivate(endpoint);
    if (!this.#retries.has(endpoint)) this.#retryLater(endpoint);
  }

  #retryLater(endpoint: Endpoint): void {
    const retry = (): void => {
      dial(endpoint, (result) => {
        if (result.kind === "connected") result.socket.destroy();
        if (!this.#retries.has(endpoint)) return;
        if (result.kind === "connected") return this.#reachable(endpoint);
        const [address, interval] = [formatEndpoint(endpoint), formatGoDuration(this.#retryDelayMs)];
        this.#logger.warn("failed to activate endpoint (stay inactive for another interval)", {
          address,
          interval,
          error: result.error,
        });
        this.#retryLater(endpoint);
      });
    };
    this.#retries.set(endpoint, setTimeout(retry, this.#retryDelayMs));
  }

  #reachable(endpoint: Endpoint): void {
    clearTimeout(this.#retries.get(endpoint));
    this.#retries.delete(endpoint);
    if (this.#endpoints.isActive(endpoint)) return;
    this.#endpoints.activate(endpoint);
    this.#logger.info("activated", { address: formatEndpoint(endpoint) });
  }

  /** Logs that a connection was dropped. Further drops are not logged until a connection has been accepted again. */
  #dropped(maxConnections: number): void {
    if (this.#isFull) return;
    this.#isFull = true;
    this.#logger.warn("too many connections; new ones are closed", { "max-connections": maxConnections });
  }
}

/** Every accepted connection needs a second file descriptor for its endpoint. */
function connectionLimit(): number {
  const { limit, shares } = descriptorBudget();
  return Math.min(MAX_CONNECTIONS, Math.floor((limit - shares.reserved) / 2));
}

/**
 * Pipes two connections into each other, with backpressure and half-close. If one breaks, the other is flushed and
 * closed.
 */
function join(client: Socket, endpoint: Socket): void {
  pass(client, endpoint);
  pass(endpoint, client);
}

function pass(from: Socket, to: Socket): void {
  from.pipe(to);
  from.on("close", (hadError) => {
    if (hadError || !from.readableEnded || !from.writableFinished) to.destroySoon();
  });
}
