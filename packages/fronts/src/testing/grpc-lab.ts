/** Services on a real port, with a client on a real socket, for tests of the gRPC front. */

import type { EtcdServer } from "@quorate/api";
import { GrpcServer, type Metadata, type MethodDescriptor, Router } from "@quorate/grpc";
import { type Answered, LabClient, type OpenStream } from "@quorate/harness";
import { type CallObserver, ServiceRouter, silentObserver } from "../grpc/grpc.ts";

export class GrpcLab {
  readonly router: ServiceRouter;
  readonly #grpcServer: GrpcServer;
  readonly #client: LabClient;

  private constructor(router: ServiceRouter, grpcServer: GrpcServer, client: LabClient) {
    this.router = router;
    this.#grpcServer = grpcServer;
    this.#client = client;
  }

  static async start(
    server: EtcdServer,
    register: (router: ServiceRouter) => void,
    observer: CallObserver = silentObserver,
  ): Promise<GrpcLab> {
    const router = new Router();
    const services = new ServiceRouter(router, server, observer);
    register(services);
    const grpcServer = new GrpcServer({ router });
    const { port } = await grpcServer.listen(0, "127.0.0.1");
    return new GrpcLab(services, grpcServer, new LabClient(port));
  }

  async close(): Promise<void> {
    this.#client.close();
    await this.#grpcServer.close(0);
  }

  call<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, metadata?: Metadata): Promise<Answered<Res>> {
    return this.#client.call(method, request, metadata === undefined ? {} : { metadata });
  }

  ok<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req): Promise<Res> {
    return this.#client.ok(method, request);
  }

  failure<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, metadata?: Metadata): Promise<string> {
    return this.#client.failure(method, request, metadata);
  }

  stream<Req, Res>(method: MethodDescriptor<Req, Res>, metadata?: Metadata): OpenStream<Req, Res> {
    return this.#client.stream(method, metadata);
  }
}
