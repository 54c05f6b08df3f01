/** Which methods the proxy serves: all that a member has, each passed on as bytes, but for those that the proxy answers itself. */
import { bytesMethod, type MethodObserver, Router, type ServerCall } from "@quorate/grpc";
import type { Method } from "@quorate/proto";
import { ALL_SERVICES, type GrpcMetrics } from "@quorate/telemetry";
import type { Translation } from "./namespace.ts";
import { Passage, type PassageDeps } from "./passage.ts";

/** A call that the proxy answers itself. */
export type OwnAnswer = (request: Uint8Array, call: ServerCall<Uint8Array, Uint8Array>) => void;

export type RouterDeps = PassageDeps & {
  readonly metrics: GrpcMetrics;
  /** By path, as the next. */
  readonly translations: ReadonlyMap<string, Translation>;
  readonly own: ReadonlyMap<string, OwnAnswer>;
};

export function proxyRouter(deps: RouterDeps): Router {
  const router = new Router();
  for (const service of ALL_SERVICES) {
    for (const method of Object.values(service) as Pick<Method<never, never>, Shape>[]) add(router, method, deps);
  }
  return router;
}

type Shape = "path" | "isClientStreaming" | "isServerStreaming";

function add(router: Router, method: Pick<Method<never, never>, Shape>, deps: RouterDeps): void {
  const { path, isClientStreaming } = method;
  const plain = bytesMethod(path, method);
  const { request: decodeRequest, response: decodeResponse } = deps.translations.get(path) ?? {
    request: plain.decodeRequest,
    response: plain.decodeResponse,
  };
  // Each where what cannot be read ends the call, and nothing else.
  const served = { ...plain, decodeRequest };
  const onward = { ...plain, decodeResponse };
  const observer = observerOf(path, deps.metrics);
  const passOn = (request: Uint8Array | undefined, call: ServerCall<Uint8Array, Uint8Array>): void =>
    new Passage(onward, call, request, deps).begin();
  if (isClientStreaming) router.handleStream(served, (call) => passOn(undefined, call), observer);
  else router.handle(served, deps.own.get(path) ?? passOn, observer);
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
