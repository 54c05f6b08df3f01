/** The ports of the proxy: gRPC with its pages on one, and the pages alone on another where a flag asks for that. */
import type { Server as HttpServer } from "node:http";
import { addressOfUrl } from "@quorate/flags";
import { GrpcServer, type Router, type Turn } from "@quorate/grpc";
import {
  clientHandshakeOf,
  createHandlerPort,
  createHandlerServer,
  createHttpHandler,
  type Handler,
  listenFailed,
  listenOn,
  listenPlace,
  refusalLines,
} from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import type { ClientSide } from "./request.ts";

export type ProxyPortsDeps = {
  readonly router: Router;
  /** What is served beside gRPC, and on the other port. */
  readonly pages: Handler;
  readonly metricsPages: Handler;
  readonly turn: Turn;
  readonly logger: StructuredLogger;
};

export class ProxyPorts {
  readonly #server: GrpcServer;
  readonly #metrics: HttpServer | undefined;
  readonly #side: ClientSide;
  readonly #logger: StructuredLogger;

  constructor(side: ClientSide, { router, pages, metricsPages, turn, logger }: ProxyPortsDeps) {
    this.#side = side;
    this.#logger = logger;
    const isSecure = side.tls !== undefined;
    const tls = clientHandshakeOf({ clientTls: side.tls }, logger);
    const onRefused = refusalLines(logger, "client", () => performance.now());
    this.#server = new GrpcServer({
      router,
      turn,
      limits: { maxConcurrentStreams: side.maxConcurrentStreams },
      keepalive: side.pings,
      maxReceiveBytes: side.maxRequestBytes,
      onRefused,
      http1: createHandlerServer(pages, isSecure),
      http: createHttpHandler(pages, isSecure),
      ...(tls === undefined ? {} : { tls }),
    });
    const { metricsUrl } = side;
    if (metricsUrl !== undefined) {
      this.#metrics = createHandlerPort(metricsPages, metricsUrl.secure ? tls : undefined, { onRefused });
    }
  }

  /** @returns where clients are served. @throws StartError `ListenFailed` */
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

  /** Takes no more calls, and waits so long for the open ones. */
  close(graceMs: number): Promise<void> {
    return this.#server.close(graceMs);
  }

  async #listenClients(): Promise<number> {
    const { listen } = this.#side;
    try {
      const [at, host] = await listenPlace(listen);
      return (await this.#server.listen(at, host)).port;
    } catch (error) {
      throw listenFailed(listen, error);
    }
  }
}
