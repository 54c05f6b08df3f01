/**
 * Serves etcd's API over gRPC. It registers each method with the gRPC router, identifies callers, and reports calls for
 * metrics. Auth, limits and the calls themselves are handled in `@quorate/api`.
 */

import {
  type AccountUsers,
  type Call,
  type Client,
  type EtcdServer,
  failedCallOf,
  MethodRegistry,
  type OnCallFailed,
  type ServedMethod,
  Services,
  type ServicesDeps as ServicesOfApiDeps,
} from "@quorate/api";
import { fail } from "@quorate/base";
import type {
  CallHandler,
  MethodDescriptor,
  MethodObserver,
  RequestHandler,
  Router,
  ServerCall,
  StatusCode,
} from "@quorate/grpc";
import { NO_METADATA } from "@quorate/grpc";
import type { GrpcPeer } from "@quorate/http";
import { GrpcClients } from "./grpc-clients.ts";

type RouterUsers = AccountUsers & { readonly onCallFailed?: OnCallFailed | undefined };

/** A registry that serves each method over gRPC as soon as it is added. */
export class ServiceRouter extends MethodRegistry {
  readonly #router: Router;
  readonly #server: EtcdServer;
  readonly #observer: CallObserver;
  readonly #tracing: CallTracing | undefined;
  readonly #onCallFailed: OnCallFailed | undefined;
  readonly #clients = new GrpcClients();
  readonly #observers = new Map<string, MethodObserver>();

  constructor(
    router: Router,
    server: EtcdServer,
    observer: CallObserver = silentObserver,
    tracing?: CallTracing,
    users?: RouterUsers,
  ) {
    super(server, (isStream, clientVersion) => observer.requested(isStream, clientVersion), users);
    this.#router = router;
    this.#server = server;
    this.#observer = observer;
    this.#tracing = tracing;
    this.#onCallFailed = users?.onCallFailed;
  }

  hasKeys(lease: bigint): boolean {
    const { lessor } = this.#server.machine.parts;
    return lessor.has(lease) && lessor.attachedTo(lease).size > 0;
  }

  /** The observer of a method's calls. */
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
    observer.failed = (error, call) => {
      // A gRPC call that fails before it reaches its service has no client yet.
      const client =
        (call?.client as Client | undefined) ?? this.#clients.of(NO_METADATA, (call?.peer ?? {}) as GrpcPeer);
      if (!client.isHealthCheck) this.#onCallFailed?.(failedCallOf(path, error, client));
    };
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

  /** Turns a gRPC call into a `Call` of `@quorate/api`. Setting `client` in place avoids allocating a wrapper. */
  #received(call: ServerCall): Call<unknown, unknown> {
    call.client = this.#clients.of(call.metadata, call.peer as GrpcPeer);
    return call as ServerCall & Pick<Call<unknown, unknown>, "client" | "holding">;
  }
}

export type ServicesDeps = ServicesOfApiDeps &
  RouterUsers & {
    readonly observer: CallObserver;
    /** Undefined disables tracing, which then costs nothing. */
    readonly tracing?: CallTracing | undefined;
  };

/** All services of a member, served by gRPC. */
export class GrpcServices extends Services {
  /** Gives the JSON gateway and the REST API access to the same methods. */
  readonly served: Pick<ServiceRouter, "find" | "observerOf" | "identities" | "leaderGate" | "hasKeys">;

  constructor(router: Router, server: EtcdServer, deps: ServicesDeps) {
    const registry = new ServiceRouter(router, server, deps.observer, deps.tracing, deps);
    super(registry, server, deps);
    this.served = registry;
  }
}

/**
 * Observes calls, and must not throw. To avoid allocations, a method is identified by its index in `methods`.
 */
export interface CallObserver {
  /** Returns a value that is passed to `handled` for the same call. */
  started(method: number): number;
  handled(method: number, code: StatusCode, started: number): void;
  received(method: number, byteLength: number): void;
  sent(method: number, byteLength: number): void;
  /**
   * Called for each call that this member may serve.
   * @param clientVersion untrusted text, or "unknown" if the client sent no version.
   */
  requested(isStream: boolean, clientVersion: string): void;
}

/** Creates spans for calls, if tracing is enabled. */
export interface CallTracing {
  /**
   * Called right after the observer's `started`.
   * @param work passes the call to its service.
   */
  handle(path: string, call: ServerCall, work: () => void): void;
}

export const silentObserver: CallObserver = {
  started: () => 0,
  handled() {},
  received() {},
  sent() {},
  requested() {},
};

/** Binds `observer` to one method. */
function observerOf(method: number, observer: CallObserver): MethodObserver {
  return {
    started: () => observer.started(method),
    handled: (code, started) => observer.handled(method, code, started),
    received: (byteLength) => observer.received(method, byteLength),
    sent: (byteLength) => observer.sent(method, byteLength),
  };
}
