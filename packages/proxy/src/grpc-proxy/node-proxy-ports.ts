/** The proxy's listeners: one for gRPC and HTTP, and an optional one for metrics and health only. */
import type { Server as HttpServer } from "node:http";
import type { ClientMemory } from "@quorate/api";
import { addressOfUrl } from "@quorate/flags";
import { heldConnections } from "@quorate/fronts";
import { GrpcServer, type Router, type Turn } from "@quorate/grpc";
import {
  clientHandshakeOf,
  createHandlerPort,
  createHandlerServer,
  createHttpHandler,
  grpcPeerOf,
  type Handler,
  listenAddress,
  listenFailed,
  listenOn,
  rejectionLog,
} from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import type { ClientSide } from "./request.ts";

export type ProxyPortsDeps = {
  readonly router: Router;
  /** `handler` serves HTTP on the client listener, and `metricsHandler` serves the metrics listener. */
  readonly handler: Handler;
  readonly metricsHandler: Handler;
  readonly memory: ClientMemory;
  readonly turn: Turn;
  readonly logger: StructuredLogger;
};

export class ProxyPorts {
  readonly #server: GrpcServer;
  readonly #metrics: HttpServer | undefined;
  readonly #side: ClientSide;
  readonly #logger: StructuredLogger;

  constructor(side: ClientSide, { router, handler, metricsHandler, memory, turn, logger }: ProxyPortsDeps) {
    this.#side = side;
    this.#logger = logger;
    const isSecure = side.tls !== undefined;
    const tls = clientHandshakeOf({ clientTls: side.tls }, logger);
    const onRefused = rejectionLog(logger, "client", () => performance.now());
    const held = heldConnections(memory, isSecure);
    this.#server = new GrpcServer({
      router,
      turn,
      limits: { maxConcurrentStreams: side.maxConcurrentStreams },
      keepalive: side.pings,
      maxReceiveBytes: side.maxRequestBytes,
      onRefused,
      ...held,
      describePeer: grpcPeerOf,
      http1: createHandlerServer(handler, isSecure, { budgetOf: held.budgetOf }),
      http: createHttpHandler(handler, isSecure),
      ...(tls === undefined ? {} : { tls }),
    });
    const { metricsUrl } = side;
    if (metricsUrl !== undefined) {
      this.#metrics = createHandlerPort(metricsHandler, metricsUrl.secure ? tls : undefined, { onRefused });
    }
  }

  /**
   * @returns the address on which the proxy listens for clients.
   * @throws StartError `ListenFailed`.
   */
  async listen(): Promise<string> {
    const { listen, metricsUrl } = this.#side;
    const address = addressOfUrl(listen, await this.#listenClients());
    this.#logger.info("listening for gRPC proxy client requests", { address });
    if (this.#metrics !== undefined && metricsUrl !== undefined) {
      const port = await listenOn(this.#metrics, metricsUrl);
      this.#logger.info("gRPC proxy listening for metrics", { address: addressOfUrl(metricsUrl, port) });
    }
    return address;
  }

  /** Stops accepting calls, and waits up to `graceMs` for the open ones. */
  close(graceMs: number): Promise<void> {
    return this.#server.close(graceMs);
  }

  async #listenClients(): Promise<number> {
    const { listen } = this.#side;
    try {
      const [at, host] = await listenAddress(listen);
      return (await this.#server.listen(at, host)).port;
    } catch (error) {
      throw listenFailed(listen, error);
    }
  }
}
