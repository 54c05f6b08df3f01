/** Routes all of a member's methods: each is forwarded as bytes, unless the proxy handles it itself. */

import type { Translation } from "@quorate/client";
import { bytesMethod, type MethodObserver, Router, type ServerCall } from "@quorate/grpc";
import type { Method } from "@quorate/proto";
import { ALL_SERVICES, type GrpcMetrics } from "@quorate/telemetry";
import { ProxiedCall, type ProxiedCallDeps } from "./proxied-call.ts";

/** Handles a call in the proxy itself. */
export type LocalHandler = (request: Uint8Array, call: ServerCall<Uint8Array, Uint8Array>) => void;

export type RouterDeps = ProxiedCallDeps & {
  readonly metrics: GrpcMetrics;
  /** Both maps are keyed by method path. */
  readonly translations: ReadonlyMap<string, Translation>;
  readonly own: ReadonlyMap<string, LocalHandler>;
};

export function proxyRouter(deps: RouterDeps): Router {
  const router = new Router();
  for (const service of ALL_SERVICES) {
    for (const method of Object.values(service) as Pick<Method<never, never>, Shape>[]) add(router, method, deps);
  }
  return router;
}

type Decoder = "decodeRequest" | "decodeResponse";
type Shape = "path" | "isClientStreaming" | "isServerStreaming";

function add(router: Router, method: Pick<Method<never, never>, Shape>, deps: RouterDeps): void {
  const { path, isClientStreaming } = method;
  const plain = bytesMethod(path, method);
  const translation = deps.translations.get(path);
  // Translate in the decoders, where a malformed message fails only its own call.
  const { decodeRequest, decodeResponse } = translation === undefined ? plain : decodersOf(translation);
  const served = { ...plain, decodeRequest };
  const upstream = { ...plain, decodeResponse };
  const observer = observerOf(path, deps.metrics);
  const forward = (request: Uint8Array | undefined, call: ServerCall<Uint8Array, Uint8Array>): void =>
    new ProxiedCall(upstream, call, request, deps).begin();
  if (isClientStreaming) router.handleStream(served, (call) => forward(undefined, call), observer);
  else router.handle(served, deps.own.get(path) ?? forward, observer);
}

function decodersOf({ method, request, response }: Translation): Record<Decoder, (bytes: Uint8Array) => Uint8Array> {
  return {
    decodeRequest: (bytes) => method.encodeRequest(request(method.decodeRequest(bytes))),
    decodeResponse: (bytes) => method.encodeResponse(response(method.decodeResponse(bytes))),
  };
}

function observerOf(path: string, metrics: GrpcMetrics): MethodObserver {
  const method = metrics.indexOf(path);
  return {
    started: () => {
      metrics.started(method);
      return 0;
    },
    handled: (code) => metrics.handled(method, code),
    received: () => metrics.received(method),
    sent: () => metrics.sent(method),
  };
}
