/**
 * The way in by gRPC: every method of the registry becomes one of gRPC's router. It says who calls, and tells the observer; what a call
 * comes to is decided behind the gates of the registry.
 */
import {
  type Call,
  type Client,
  type EtcdServer,
  MethodRegistry,
  type ServedMethod,
  Services as ServicesOfApi,
  type ServicesDeps as ServicesOfApiDeps,
} from "@quorate/api";
import { fail } from "@quorate/base";
import type { CallHandler, MethodDescriptor, MethodObserver, RequestHandler, Router, ServerCall } from "@quorate/grpc";
import type { GrpcPeer } from "@quorate/http";
import type { AuthStore } from "@quorate/machine";
import { GrpcClients } from "./grpc-clients.ts";
import { type CallObserver, type CallTracing, observerOf, silentObserver } from "./grpc-observer.ts";

/** A registry whose methods are served by gRPC as soon as they are there. */
export class ServiceRouter extends MethodRegistry {
  readonly #router: Router;
  readonly #server: EtcdServer;
  readonly #observer: CallObserver;
  readonly #tracing: CallTracing | undefined;
  readonly #clients = new GrpcClients();
  readonly #observers = new Map<string, MethodObserver>();

  constructor(router: Router, server: EtcdServer, observer: CallObserver = silentObserver, tracing?: CallTracing) {
    super(server, (isStream, clientVersion) => observer.requested(isStream, clientVersion));
    this.#router = router;
    this.#server = server;
    this.#observer = observer;
    this.#tracing = tracing;
  }

  get authStore(): AuthStore {
    return this.#server.machine.parts.auth;
  }

  /** Who is told of the calls of a method. */
  observerOf(path: string): MethodObserver | undefined {
    return this.#observers.get(path);
  }

  protected override added({ definition, onRequest, onCall }: ServedMethod, index: number): void {
    const { path, isClientStreaming, isServerStreaming, decodeRequest, encodeResponse } = definition;
    const isServed = (): never => fail(`${path} is served here, not called`);
    const descriptor: MethodDescriptor<unknown, unknown> = {
      path,
      isClientStreaming,
      isServerStreaming,
      encodeRequest: isServed,
      decodeRequest,
      encodeResponse,
      decodeResponse: isServed,
    };
    const observer = observerOf(index, this.#observer);
    this.#observers.set(path, observer);
    const tracing = this.#tracing;
    if (onRequest !== undefined) {
      const serve: RequestHandler<unknown, unknown> = (request, call) => onRequest(request, this.#received(call));
      const traced: RequestHandler<unknown, unknown> = (request, call) =>
        tracing?.handle(path, call, () => serve(request, call));
      this.#router.handle(descriptor, tracing === undefined ? serve : traced, observer);
    }
    if (onCall !== undefined) {
      const serve: CallHandler<unknown, unknown> = (call) => onCall(this.#received(call));
      const traced: CallHandler<unknown, unknown> = (call) => tracing?.handle(path, call, () => serve(call));
      this.#router.handleStream(descriptor, tracing === undefined ? serve : traced, observer);
    }
  }

  /** A call of gRPC is one of the api once it says who calls: nothing is made for it. */
  #received(call: ServerCall): Call<unknown, unknown> {
    call.client = this.#clients.of(call.metadata, call.peer as GrpcPeer);
    return call as ServerCall & { readonly client: Client };
  }
}

export type ServicesDeps = ServicesOfApiDeps & {
  readonly observer: CallObserver;
  /** Undefined: no call is traced, and none costs anything for it. */
  readonly tracing?: CallTracing | undefined;
};

/** All services of a member, served by gRPC. */
export class Services extends ServicesOfApi {
  /** The methods, for other ways in. */
  readonly served: Pick<ServiceRouter, "find" | "observerOf" | "identities" | "authStore">;

  constructor(router: Router, server: EtcdServer, deps: ServicesDeps) {
    const registry = new ServiceRouter(router, server, deps.observer, deps.tracing);
    super(registry, server, deps);
    this.served = registry;
  }
}
