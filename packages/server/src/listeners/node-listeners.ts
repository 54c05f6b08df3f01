/**
 * A server's listeners for peers, clients, HTTP and metrics, plain or TLS, as the flags configure them. It opens, logs
 * and closes the ports; the caller supplies what they serve.
 */

import type { Server as HttpServer } from "node:http";
import type { Socket } from "node:net";
import { type ClientMemory, LEASE_BATCH_PATH } from "@quorate/api";
import { addressOfUrl } from "@quorate/flags";
import {
  BasicLogins,
  clientHandlers,
  clientStreams,
  dashboardHandler,
  type HealthDeps,
  type HttpMethods,
  heldConnections,
  JsonGateway,
  metricsHandlers,
  peerHandlers,
  RestFront,
} from "@quorate/fronts";
import { GrpcServer, type GrpcServerOptions, type Router, type Turn } from "@quorate/grpc";
import {
  type AddressUrls,
  byAddress,
  clientHandshakeOf,
  createHandlerPort,
  createHandlerServer,
  createHttpHandler,
  createHttpStreams,
  createPeerListener,
  ensureAutoCertificate,
  grpcPeerOf,
  type Handler,
  type HandlerOptions,
  listenAddress,
  listenFailed,
  listenOn,
  nodeProfiler,
  pacedTimers,
  profileHandlers,
  type RejectionLog,
  rejectionLog,
  requestStreams,
  type StreamedPaths,
  type TlsFiles,
  type Traces,
  traceHandlers,
  uniqueUrls,
} from "@quorate/http";
import { memberBehavior } from "@quorate/machine";
import { checkPeerNames, createPeerServer, type TlsOptions as PeerTls, type Transport } from "@quorate/rafthttp";
import { newSha256 } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import type { CredentialSource, HandshakeOptions } from "@quorate/tls";
import type { Config } from "../config/config.ts";
import { accessRulesOf } from "./access-rules.ts";
import { dashboardFiles } from "./node-dashboard-files.ts";
import { headerPrinter } from "./node-header-printer.ts";

/** The protocols of a client port, as etcd logs them. */
type Traffic = "grpc+http" | "grpc" | "http";

/** Why the member refuses gRPC clients for now: its disk is nearly full, or it lags behind the cluster. */
type Suspension = "disk" | "behind";

export type PortsDeps = {
  readonly logger: StructuredLogger;
  readonly peerTls: PeerTls | undefined;
  readonly router: Router;
  readonly turn: Turn;
};

/** Endpoints that flags enable. */
export type OptionalEndpoints = {
  /** The methods of the JSON gateway and /kv/. Undefined disables both. */
  readonly methods?: HttpMethods | undefined;
  /** The budget in which the connections of clients count. Those of the metrics ports do not, so probes always pass. */
  readonly clientMemory?: ClientMemory;
  readonly hasProfiles?: boolean;
  readonly traces?: Traces | undefined;
  /** Without this function the dashboard is not served, and auth counts as disabled. */
  readonly isAuthEnabled?: () => boolean;
};

/** The HTTP endpoints of a client port. */
type HttpEndpoints = {
  readonly handler: Handler;
  readonly streams: StreamedPaths | undefined;
  readonly clientMemory?: ClientMemory | undefined;
};

/** Bytes of a gRPC message beyond the largest request (etcd: grpcOverheadBytes). */
const GRPC_OVERHEAD_BYTES = 512 * 1024;
/**
 * A lagging member keeps a client's connection open only if the client renews leases. These methods remain available on
 * such a connection.
 */
const LEASE_PATHS = ["/etcdserverpb.Lease/LeaseGrant", "/etcdserverpb.Lease/LeaseKeepAlive"];
/**
 * etcd's client never retries these reads, so a lagging member must not fail them. If the connection stays open for
 * lease renewals, the read waits until the member has caught up. Otherwise the connection is closed, and the client
 * sends the read to another member.
 */
const UNRETRIED_PATHS = ["/etcdserverpb.KV/RangeStream"];

/** Stores the certificates of --auto-tls and --peer-auto-tls. Call it on a locked directory, before `new Listeners`. */
export async function ensureAutoCertificates(config: Config, logger: StructuredLogger): Promise<void> {
  await ensureAutoCertificate(config.clientTls?.own, logger);
  if (config.listenPeerUrls.some(({ secure }) => secure)) await ensureAutoCertificate(config.peerTls?.own, logger);
}

export class Listeners {
  readonly #options: Config;
  readonly #deps: PortsDeps;
  readonly #grpcServers: GrpcServer[] = [];
  readonly #httpServers: HttpServer[] = [];
  readonly #peerServers: HttpServer[] = [];
  readonly #suspensions = new Set<Suspension>();
  /** The TLS handshake options, which all https client ports share. */
  readonly #handshake: ReturnType<typeof clientHandshakeOf>;
  readonly #onRefused: RejectionLog;
  /** The client listeners, with the port numbers that were actually bound. */
  readonly #clientPorts: { readonly address: string; readonly secure: boolean; readonly traffic: Traffic }[] = [];

  constructor(options: Config, deps: PortsDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#handshake = clientHandshakeOf(options, deps.logger);
    this.#onRefused = rejectionLog(deps.logger, "client", () => performance.now());
  }

  /** The certificates of the https client ports. */
  get credentials(): CredentialSource | undefined {
    return this.#handshake?.serving;
  }

  get tlsFiles(): TlsFiles | undefined {
    return this.#handshake?.files;
  }

  /**
   * Opens every port, peer ports first. gRPC clients wait until the first `resume` or `suspend`.
   * @throws StartError `ListenFailed`; the caller then calls `close`.
   */
  async listen(
    transport: Pick<Transport, "handle">,
    health: HealthDeps,
    optional: OptionalEndpoints = {},
  ): Promise<void> {
    const options = this.#options;
    const { logger } = this.#deps;
    const endpoints = this.#endpointsOf(health, optional);
    await this.#listenPeers(transport, peerHandlers(health.server));
    const { clientMemory } = optional;
    const hasHandlers = options.listenClientHttpUrls.length === 0;
    for (const urls of byAddress(options.listenClientUrls)) {
      const port = await this.#listenClients(
        urls,
        this.#grpcOptions(hasHandlers ? endpoints : undefined, clientMemory),
      );
      this.#recordClientPort(urls, port, hasHandlers ? "grpc+http" : "grpc");
    }
    for (const urls of byAddress(options.listenClientHttpUrls)) {
      this.#recordClientPort(urls, await this.#listenHandlers(urls, { ...endpoints, clientMemory }), "http");
    }
    // As in etcd, metrics and peer ports refuse a client certificate that does not match the caller's address. Client
    // ports do not check that.
    const metrics = { handler: metricsHandlers(health), streams: undefined };
    for (const url of uniqueUrls(options.listenMetricsUrls)) {
      const port = await this.#listenHandlers([url], metrics, checkPeerNames);
      logger.info("serving metrics", { address: addressOfUrl(url, port) });
    }
  }

  /**
   * Opens every port without gRPC, so that clients go to other members.
   * @throws as `listen`.
   */
  async listenWhileRepairing(transport: Pick<Transport, "handle">, peers: Handler, handler: Handler): Promise<void> {
    const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls } = this.#options;
    const endpoints = { handler, streams: undefined };
    await this.#listenPeers(transport, peers);
    for (const urls of byAddress([...listenClientUrls, ...listenClientHttpUrls]))
      await this.#listenHandlers(urls, endpoints);
    for (const url of uniqueUrls(listenMetricsUrls)) await this.#listenHandlers([url], endpoints, checkPeerNames);
  }

  /** Call it once the member is ready: tools wait for these log lines. */
  announce(): void {
    const { logger } = this.#deps;
    for (const { address, secure, traffic } of this.#clientPorts) {
      const fields = { traffic, address };
      if (secure) logger.info("serving client traffic securely", fields);
      else logger.info("serving client traffic insecurely; this is strongly discouraged!", fields);
    }
  }

  /** Redirects clients to other members: refuses new calls and gives open ones `graceMs`. HTTP is still served. */
  async suspend(why: Suspension, graceMs: number): Promise<void> {
    this.#suspensions.add(why);
    const keptPaths = why === "behind" ? [...LEASE_PATHS, ...UNRETRIED_PATHS] : [];
    await Promise.all(this.#grpcServers.map((server) => server.suspend(graceMs, keptPaths, UNRETRIED_PATHS)));
  }

  resume(why: Suspension): void {
    this.#suspensions.delete(why);
    if (this.#suspensions.size === 0) for (const server of this.#grpcServers) server.resume();
  }

  /** Refuses new calls, and waits up to `graceMs` for the open ones. */
  async closeForClients(graceMs: number): Promise<void> {
    await Promise.all(this.#grpcServers.map((server) => server.close(graceMs)));
    for (const server of this.#httpServers) server.closeAllConnections();
  }

  /** Closes every connection at once, without a GOAWAY or a response. `closeForClients` must follow. */
  destroy(): void {
    for (const server of this.#grpcServers) server.destroyConnections();
    this.close();
  }

  close(): void {
    for (const server of [...this.#peerServers, ...this.#httpServers]) {
      server.close();
      server.closeAllConnections();
    }
  }

  async #listenPeers(transport: Pick<Transport, "handle">, handlers: Handler): Promise<void> {
    const { logger, peerTls } = this.#deps;
    const onRefused = rejectionLog(logger, "peer", () => performance.now());
    for (const url of uniqueUrls(this.#options.listenPeerUrls)) {
      const { secure: isSecure } = url;
      const handler = createPeerListener(handlers, isSecure, requestStreams(LEASE_BATCH_PATH, handlers));
      const server = createPeerServer(
        isSecure ? peerTls : undefined,
        (request, response) => {
          if (!transport.handle(request, response)) handler(request, response);
        },
        onRefused,
      );
      this.#peerServers.push(server);
      const port = await listenOn(server, url);
      logger.info("serving peer traffic", { address: addressOfUrl(url, port) });
    }
  }

  #endpointsOf(health: HealthDeps, optional: OptionalEndpoints): HttpEndpoints {
    const { methods, hasProfiles = false, traces } = optional;
    const { maxRequestBytes, maxConcurrentStreams, maxTxnOps } = this.#options;
    const { logger } = this.#deps;
    const rules = accessRulesOf(this.#options, optional.isAuthEnabled);
    const profiler = hasProfiles ? nodeProfiler((message) => logger.warn(message)) : undefined;
    const more = [
      ...(profiler === undefined ? [] : profileHandlers(profiler, health.server.commandLine)),
      ...(traces === undefined ? [] : traceHandlers(traces)),
    ];
    const handler = clientHandlers(health, rules, more, this.#dashboardOf(health, optional));
    if (methods === undefined) return { handler, streams: undefined };
    const deps = { methods, timers: pacedTimers(this.#deps.turn.reads) };
    const limits = { maxRequestBytes: maxRequestBytes + GRPC_OVERHEAD_BYTES, maxCalls: maxConcurrentStreams };
    const hasV1Errors = memberBehavior(health.server.serverVersion).hasGatewayV1Errors;
    const gateway = new JsonGateway({ ...deps, ...limits, maxTxnOps, hasV1Errors });
    const keys = new RestFront({ ...deps, maxRequestBytes, logins: new BasicLogins(methods, newSha256) });
    return { handler, streams: clientStreams([gateway, keys], rules) };
  }

  #dashboardOf({ server }: HealthDeps, { methods, isAuthEnabled }: OptionalEndpoints): Handler | undefined {
    const { dashboard } = this.#options;
    if (dashboard === "off" || isAuthEnabled === undefined) return undefined;
    return dashboardHandler({
      isReadOnly: dashboard === "read-only",
      hasGateway: methods !== undefined,
      // A member that is joining or catching up may not have applied the entry that enabled auth yet.
      isAuthEnabled: () => isAuthEnabled() || (server.isCatchingUp?.() === true ? undefined : false),
      hasLeader: () => server.hasLeader(),
      files: dashboardFiles,
    });
  }

  /**
   * Returns a function that builds a gRPC port's options, with or without TLS.
   * @param endpoints undefined if HTTP has separate ports, so that this port serves only gRPC.
   */
  #grpcOptions(
    endpoints: HttpEndpoints | undefined,
    memory: ClientMemory | undefined,
  ): (isSecure: boolean) => GrpcServerOptions {
    const options = this.#options;
    const { grpcKeepaliveIntervalMs: intervalMs } = options;
    return (isSecure) => ({
      router: this.#deps.router,
      turn: this.#deps.turn,
      limits: { maxConcurrentStreams: options.maxConcurrentStreams },
      keepalive: {
        minTimeMs: options.grpcKeepaliveMinTimeMs,
        // As in etcd, an interval of 0 disables pings.
        intervalMs: intervalMs === 0 ? Number.POSITIVE_INFINITY : intervalMs,
        timeoutMs: options.grpcKeepaliveTimeoutMs,
      },
      maxReceiveBytes: options.maxRequestBytes + GRPC_OVERHEAD_BYTES,
      onRefused: this.#onRefused,
      ...(memory && heldConnections(memory, isSecure)),
      onFields: headerPrinter(process.env),
      ...(options.auth.takesCommonNames ? { describePeer: grpcPeerOf } : {}),
      ...(isSecure && this.#handshake !== undefined ? { tls: this.#handshake } : {}),
      ...(endpoints === undefined
        ? {}
        : {
            http1: createHandlerServer(
              endpoints.handler,
              isSecure,
              this.#boundsOf({ ...endpoints, clientMemory: memory }),
            ),
            http: createHttpHandler(endpoints.handler, isSecure),
            httpStreams: endpoints.streams && createHttpStreams(endpoints.streams, isSecure),
          }),
    });
  }

  #boundsOf({ streams, clientMemory }: HttpEndpoints): HandlerOptions {
    const { takesCommonNames } = this.#options.auth;
    const maxRequestBytes = this.#options.maxRequestBytes + GRPC_OVERHEAD_BYTES;
    return {
      streams,
      pace: this.#deps.turn.reads,
      budgetOf: clientMemory && heldConnections(clientMemory, false).budgetOf,
      maxRequestBytes,
      commonNameOf: takesCommonNames ? (socket) => grpcPeerOf(socket).commonName : undefined,
    };
  }

  /** Opens one gRPC port for URLs that differ only in their scheme, and returns its number. */
  async #listenClients(urls: AddressUrls, optionsOf: (isSecure: boolean) => GrpcServerOptions): Promise<number> {
    const plain = urls.every(({ secure }) => secure) ? undefined : new GrpcServer(optionsOf(false));
    const secure = urls.some(({ secure: isSecure }) => isSecure)
      ? new GrpcServer({ ...optionsOf(true), ...(plain === undefined ? {} : { plain }) })
      : undefined;
    for (const server of [secure, plain]) {
      if (server === undefined) continue;
      server.hold();
      this.#grpcServers.push(server);
    }
    const server = secure ?? plain;
    try {
      const place = await listenAddress(urls[0]);
      return (await server?.listen(place[0], place[1]))?.port ?? urls[0].port;
    } catch (error) {
      throw listenFailed(urls[0], error);
    }
  }

  #recordClientPort(urls: AddressUrls, port: number, traffic: Traffic): void {
    for (const url of urls) this.#clientPorts.push({ address: addressOfUrl(url, port), secure: url.secure, traffic });
  }

  async #listenHandlers(
    urls: AddressUrls,
    endpoints: HttpEndpoints,
    check?: HandshakeOptions["check"],
  ): Promise<number> {
    const { handler, clientMemory } = endpoints;
    const handshake = urls.some(({ secure }) => secure) ? this.#handshake : undefined;
    const objection = clientMemory && heldConnections(clientMemory, handshake !== undefined).objection;
    const bounds = { ...this.#boundsOf(endpoints), objection, onRefused: this.#onRefused };
    const tls = handshake === undefined || check === undefined ? handshake : { ...handshake, check };
    const plain = urls.every(({ secure }) => secure) ? undefined : createHandlerPort(handler, undefined, bounds);
    const beside = plain === undefined ? {} : { plain: (socket: Socket) => void plain.emit("connection", socket) };
    const server =
      tls === undefined && plain !== undefined ? plain : createHandlerPort(handler, tls, { ...beside, ...bounds });
    this.#httpServers.push(server);
    if (plain !== undefined && plain !== server) this.#httpServers.push(plain);
    return listenOn(server, urls[0]);
  }
}
