/**
 * Routes every gRPC method of a member. A call is forwarded as raw bytes, unless the proxy has its own handler for it.
 */
import type { ClientMemory, HeldKind } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import { type Caller, type ClientCore, type Host, ignore, type Translation } from "@quorate/client";
import { bytesMethod, type MethodObserver, Router, type ServerCall } from "@quorate/grpc";
import {
  ElectionService,
  HealthService,
  LeaseService,
  LockService,
  type Method,
  REFLECTION_METHODS,
  reflect,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { ALL_SERVICES, type GrpcMetrics, RateLimiter, type StructuredLogger } from "@quorate/telemetry";
import { credentialsOf, statusOf } from "./caller.ts";
import { holdCall } from "./held-call.ts";
import { isLongRequest } from "./long-request.ts";
import type { NamespaceGuard } from "./namespace-guard.ts";
import { ProxiedCall, type ProxiedCallDeps } from "./proxied-call.ts";
import { proxyKeepAlive } from "./proxied-keep-alive.ts";
import { ProxiedWatches } from "./proxied-watches.ts";

/** Handles a call in the proxy itself. */
export type LocalHandler = (request: Uint8Array, call: ServerCall<Uint8Array, Uint8Array>) => void;

export type RouterDeps = ProxiedCallDeps & {
  readonly client: Pick<ClientCore, "actAs" | "host" | "pool">;
  readonly metrics: GrpcMetrics;
  readonly memory: ClientMemory;
  readonly logger: StructuredLogger;
  /** Undefined without --namespace. */
  readonly namespace: NamespaceGuard | undefined;
  /** The handlers for the methods that the proxy answers itself, indexed by method path. */
  readonly own: ReadonlyMap<string, LocalHandler>;
};

type Decoder = "decodeRequest" | "decodeResponse";
type AnyMethod = Method<unknown, unknown>;

/** How these calls count for their client. Other calls end by themselves, and count for their connection. */
const HELD_AS: ReadonlyMap<string, HeldKind> = new Map([
  [LockService.lock.path, "locks"],
  [ElectionService.campaign.path, "locks"],
  [ElectionService.observe.path, "observers"],
  [HealthService.watch.path, "streams"],
]);

/** The memory of a call to a member, without its request. */
const FORWARDED_BYTES = 4_000;
const NO_ROOM_WARNING_MS = 60_000;

export function proxyRouter(deps: RouterDeps): Router {
  const router = new Router();
  addStreams(router, deps);
  const methods = ALL_SERVICES.flatMap((service) => Object.values(service) as AnyMethod[]);
  for (const method of methods) if (!method.isClientStreaming) addForwarded(router, method, deps);
  addReflection(router, methods, deps);
  return router;
}

/**
 * The proxy answers gRPC reflection itself. Forwarding would not work: a Quorate member would list services that the
 * proxy lacks, and an etcd member does not support reflection.
 */
function addReflection(router: Router, methods: readonly AnyMethod[], { metrics, memory }: RouterDeps): void {
  for (const method of REFLECTION_METHODS) {
    router.handleStream(
      method,
      (call) => {
        if (holdCall(call, "streams", memory) === undefined) return;
        const services = [...methods, ...REFLECTION_METHODS].map(({ path }) => path.slice(1, path.lastIndexOf("/")));
        call.onMessage = (request) => void call.write(reflect(request, services));
        call.onEnd = () => call.end();
      },
      observerOf(method.path, metrics),
    );
  }
}

/**
 * Adds Watch and LeaseKeepAlive, the two methods with client streams. The proxy serves these streams itself, so that
 * they survive the loss of a member.
 */
function addStreams(router: Router, { client, metrics, memory, namespace, logger }: RouterDeps): void {
  const callerOf = ({ metadata }: Pick<ServerCall, "metadata">): Caller => client.actAs(credentialsOf(metadata));
  const { watch } = WatchService;
  const { leaseKeepAlive } = LeaseService;
  const translation = namespace?.translations.get(watch.path) as Translation<WatchRequest, WatchResponse> | undefined;
  const translated = translation && {
    ...watch,
    decodeRequest: (bytes: Uint8Array) => translation.request(watch.decodeRequest(bytes)),
    encodeResponse: (response: WatchResponse) => watch.encodeResponse(translation.response(response)),
  };
  const watchDeps = { host: client.host, pool: client.pool, onNoRoom: noRoomLog(logger, client.host) };
  router.handleStream(
    translated ?? watch,
    (call) => {
      const holding = holdCall(call, "streams", memory);
      if (holding !== undefined) new ProxiedWatches(call, { caller: callerOf(call), holding }, watchDeps).begin();
    },
    observerOf(watch.path, metrics),
  );
  router.handleStream(
    leaseKeepAlive,
    (call) => {
      if (holdCall(call, "renewals", memory) !== undefined) proxyKeepAlive(call, callerOf(call), namespace);
    },
    observerOf(leaseKeepAlive.path, metrics),
  );
}

function noRoomLog(logger: StructuredLogger, host: Host): () => void {
  const limiter = new RateLimiter(1, NO_ROOM_WARNING_MS);
  return () => {
    if (limiter.admit(host.now()) !== undefined)
      logger.warn("watches get no events until a member has memory for them; see `quorate status`", {});
  };
}

function addForwarded(router: Router, method: AnyMethod, deps: RouterDeps): void {
  const { path } = method;
  const plain = bytesMethod(path, method);
  const translation = deps.namespace?.translations.get(path);
  // Keys are rewritten for --namespace inside the decoders, so that a malformed message fails only its own call.
  const { decodeRequest, decodeResponse } = translation === undefined ? plain : decodersOf(method, translation);
  const forwarded = {
    upstream: { ...plain, decodeResponse },
    decodeRequest: method.decodeRequest,
    isRewritten: translation !== undefined,
  };
  const kind = HELD_AS.get(path);
  const forward: LocalHandler = (request, call) => {
    if (kind === undefined) call.keepRequest(request.length + FORWARDED_BYTES);
    else if (holdCall(call, kind, deps.memory) === undefined) return;
    else if (request.length > FORWARDED_BYTES) call.keepRequest(request.length);
    // A call that stays open must not keep the whole chunk of its request in memory.
    new ProxiedCall(forwarded, call, kind === undefined ? request : request.slice(), deps).begin();
  };
  const handler = guarded(path, deps.own.get(path) ?? forward, deps);
  router.handle({ ...plain, decodeRequest }, handler, observerOf(path, deps.metrics));
}

/** Under --namespace, the handler gets only the requests that the namespace admits. */
function guarded(path: string, handler: LocalHandler, { namespace, client }: RouterDeps): LocalHandler {
  if (namespace === undefined) return handler;
  return (request, call) => {
    let cancel: Cancel = ignore;
    // The check often ends synchronously, and the handler then sets its own `onCancel`. So this one is set first.
    call.onCancel = () => cancel();
    const admit = namespace.admit(path, request, client.actAs(credentialsOf(call.metadata)));
    cancel = admit(({ error }) => {
      if (error === undefined) return handler(request, call);
      const { code, message } = statusOf(error);
      call.fail(code, message);
    });
  };
}

function decodersOf(
  method: AnyMethod,
  { request, response }: Translation,
): Record<Decoder, (bytes: Uint8Array) => Uint8Array> {
  return {
    // A long request is left as it is, and the namespace then refuses it.
    decodeRequest: (bytes) =>
      isLongRequest(method.path, bytes) ? bytes : method.encodeRequest(request(method.decodeRequest(bytes))),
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
