/** Services on a real port, with a client on a real socket, for tests of the gRPC front. */

import type { TestContext } from "node:test";
import type { EtcdServer } from "@quorate/api";
import { GrpcServer, Router } from "@quorate/grpc";
import { LabClient } from "@quorate/harness";
import { type CallObserver, ServiceRouter, silentObserver } from "../grpc/grpc.ts";

export class GrpcLab extends LabClient {
  readonly router: ServiceRouter;

  private constructor(router: ServiceRouter, port: number) {
    super(port);
    this.router = router;
  }

  /** Client and server are closed at the end of the test. */
  static async start(
    t: TestContext,
    server: EtcdServer,
    register: (router: ServiceRouter) => void,
    observer: CallObserver = silentObserver,
  ): Promise<GrpcLab> {
    const router = new Router();
    const services = new ServiceRouter(router, server, observer);
    register(services);
    const grpcServer = new GrpcServer({ router });
    const { port } = await grpcServer.listen(0, "127.0.0.1");
    const lab = new GrpcLab(services, port);
    t.after(() => lab.close());
    t.after(() => grpcServer.close(0));
    return lab;
  }
}
