/**
 * Passes TCP connections on to endpoints, octet by octet: what is said on them, TLS too, is between the two ends. It owns the connections and the
 * search for an endpoint that answers; which one comes next is for EndpointList to say.
 */
import { randomBytes } from "node:crypto";
import { createServer, type Server, type Socket } from "node:net";
import { Prng } from "@quorate/base";
import { formatGoDuration, type MemberUrl } from "@quorate/flags";
import { listenOn } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import { descriptorBudget } from "@quorate/tls";
import { type Endpoint, EndpointList, formatEndpoint } from "./endpoint-list.ts";
import { dial, SOCKET_OPTIONS } from "./node-dial.ts";

/** Connections at once. Each takes two sockets and what is on its way between them. */
const MAX_CONNECTIONS = 10_000;
/** The longest that a timer of Node can wait. */
const MAX_DELAY_MS = 2 ** 31 - 1;
/** An endpoint that is down is not asked more often than this. */
const LEAST_DELAY_MS = 100;
const SEED_BYTES = 8;

export type TcpProxyOptions = {
  readonly endpoints: readonly Endpoint[];
  /** How long an endpoint that did not answer is left alone before it is asked again. */
  readonly retryDelayMs: number;
  readonly logger: StructuredLogger;
  readonly maxConnections?: number;
};

export class TcpProxy {
  readonly #endpoints: EndpointList;
  readonly #retryDelayMs: number;
  readonly #logger: StructuredLogger;
  readonly #server: Server;
  /** Of clients; those of endpoints end with them. */
  readonly #clients = new Set<Socket>();
  readonly #retries = new Map<Endpoint, NodeJS.Timeout>();
  #isFull = false;

  constructor({ endpoints, retryDelayMs, logger, maxConnections = connectionLimit() }: TcpProxyOptions) {
    const draws = new Prng(randomBytes(SEED_BYTES).toString("hex"));
    this.#endpoints = new EndpointList(endpoints, () => draws.uint32() / 2 ** 32);
    this.#retryDelayMs = Math.min(Math.max(retryDelayMs, LEAST_DELAY_MS), MAX_DELAY_MS);
    this.#logger = logger;
    this.#server = createServer(SOCKET_OPTIONS, (client) => this.#accept(client));
    this.#server.maxConnections = maxConnections;
    this.#server.on("drop", () => this.#dropped(maxConnections));
  }

  /** @returns the port. @throws StartError `ListenFailed`. */
  listen(url: MemberUrl): Promise<number> {
    return listenOn(this.#server, url);
  }

  /** Ends all connections. */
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
    // What matters is that it has ended, which "close" tells.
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
    const giveUp = dial(endpoint, (dialled) => {
      client.off("close", giveUp);
      if (dialled.kind === "connected") {
        this.#answers(endpoint);
        join(client, dialled.socket);
      } else if (dialled.isOwnFault) {
        this.#logger.error("cannot connect to any endpoint", { error: dialled.error });
        client.destroy();
      } else {
        this.#failed(endpoint, dialled.error);
        this.#connect(client, tried.add(endpoint));
      }
    });
    client.on("close", giveUp);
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
      dial(endpoint, (dialled) => {
        if (!this.#retries.has(endpoint)) return;
        if (dialled.kind === "connected") {
          dialled.socket.destroy();
          return this.#answers(endpoint);
        }
        const [address, interval] = [formatEndpoint(endpoint), formatGoDuration(this.#retryDelayMs)];
        this.#logger.warn("failed to activate endpoint (stay inactive for another interval)", {
          address,
          interval,
          error: dialled.error,
        });
        this.#retryLater(endpoint);
      });
    };
    this.#retries.set(endpoint, setTimeout(retry, this.#retryDelayMs));
  }

  #answers(endpoint: Endpoint): void {
    clearTimeout(this.#retries.get(endpoint));
    this.#retries.delete(endpoint);
    if (this.#endpoints.isActive(endpoint)) return;
    this.#endpoints.activate(endpoint);
    this.#logger.info("activated", { address: formatEndpoint(endpoint) });
  }

  /** Said once until there is room again. */
  #dropped(maxConnections: number): void {
    if (this.#isFull) return;
    this.#isFull = true;
    this.#logger.warn("too many connections; new ones are closed", { "max-connections": maxConnections });
  }
}

/** Every accepted connection must find a second descriptor for its endpoint. */
function connectionLimit(): number {
  const { limit, shares } = descriptorBudget();
  return Math.min(MAX_CONNECTIONS, Math.floor((limit - shares.reserved) / 2));
}

/**
 * Joins two connections. Each end may say that it has finished while the other one goes on; who does not read holds the other end up. Where an end
 * breaks off, the other one gets what there was, and its connection ends too.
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
