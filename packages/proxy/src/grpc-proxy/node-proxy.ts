/** Assembles and starts the gRPC proxy. */
import { hostname } from "node:os";
import { type ClientCore, parseEndpoint } from "@quorate/client";
import { type MemberUrl, parseEndpoints } from "@quorate/flags";
import { route } from "@quorate/fronts";
import { Turn } from "@quorate/grpc";
import { ensureAutoCertificate, type Handler, nodeProfiler, profileHandlers } from "@quorate/http";
import { encodeUtf8 } from "@quorate/proto";
import { GrpcMetrics, ProcessReader, type StructuredLogger } from "@quorate/telemetry";
import { newSrvLookup } from "@quorate/tls";
import { discoverEndpoints } from "../gateway/node-discover.ts";
import { findOwnAddress } from "../gateway/node-own-address.ts";
import type { RunningProxy } from "../node-program.ts";
import { fullHealth, readHealth } from "./health.ts";
import { ownMemberList, type RegisteredProxy } from "./member-list.ts";
import { MemberPicker } from "./member-picker.ts";
import { ownMetrics } from "./metrics.ts";
import { NamespaceGuard } from "./namespace-guard.ts";
import { openClientMemory } from "./node-client-memory.ts";
import { memberMetrics } from "./node-member-metrics.ts";
import { connectMembers, type MemberCredentials, memberCredentials } from "./node-members.ts";
import { ProxyPorts } from "./node-proxy-ports.ts";
import { register } from "./registration.ts";
import type { ProxyRequest } from "./request.ts";
import { proxyRouter } from "./router.ts";

/** How long open calls may take to finish on shutdown. Watches never finish; clients resume them elsewhere. */
const GRACE_MS = 500;

/**
 * @throws if the proxy cannot start. The members need not be reachable yet.
 */
export async function startProxy(request: ProxyRequest, logger: StructuredLogger): Promise<RunningProxy> {
  const { namespace, advertiseUrl } = request;
  const endpoints = await endpointsFor(request, logger);
  const own = await findOwnAddress(endpoints, request.clients.listen).catch(() => undefined);
  if (own !== undefined) throw new Error(`the endpoint ${own.text} is the address that the proxy listens on`);
  await ensureAutoCertificate(request.clients.tls?.own, logger);
  const turn = new Turn();
  const credentials = memberCredentials(request.members, logger);
  const client = connectMembers(endpoints, request, { credentials, turn, logger });
  const registration = request.registration && {
    ...request.registration,
    prefix: `${namespace}${request.registration.prefix}`,
  };
  const self: RegisteredProxy = { address: advertiseUrl, name: hostname() };
  const calls = new GrpcMetrics(false);
  const { memory, stop } = openClientMemory(request.memoryLimitBytes, logger);
  const router = proxyRouter({
    memory,
    logger,
    client,
    members: new MemberPicker(client.pool, client.host),
    now: turn.now,
    metrics: calls,
    namespace: namespace === "" ? undefined : new NamespaceGuard(encodeUtf8(namespace)),
    own: advertiseUrl === "" ? new Map() : ownMemberList({ self, prefix: registration?.prefix, client }),
  });
  const handlers = handlersOf({ client, credentials, calls });
  const ports = new ProxyPorts(request.clients, {
    router,
    handler: route(new Map([...handlers, ...profilesFor(request, logger)])),
    metricsHandler: route(handlers),
    memory,
    turn,
    logger,
  });
  const address = await ports.listen();
  const deregister = registration && register(self, registration, { client, logger });
  logger.info("started gRPC proxy", { address });
  return {
    ready: Promise.resolve(),
    stop: async () => {
      stop();
      await Promise.all([deregister?.(), ports.close(GRACE_MS)]);
    },
  };
}

/** Prefers DNS, and falls back to --endpoints if that finds nothing. */
async function endpointsFor(
  { discovery, endpoints }: ProxyRequest,
  logger: StructuredLogger,
): Promise<readonly MemberUrl[]> {
  if (discovery === undefined) return endpoints;
  const discovered = await discoverEndpoints(discovery, { lookup: newSrvLookup(), logger });
  const found = parseEndpoints(discovered.map(urlOf), false);
  return "value" in found ? found.value : endpoints;
}

function urlOf({ host, port, isSecure }: { host: string; port: number; isSecure: boolean }): string {
  return `${isSecure ? "https" : "http"}://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

type HandlersDeps = {
  readonly client: ClientCore;
  readonly credentials: MemberCredentials;
  readonly calls: GrpcMetrics;
};

function handlersOf({ client, credentials, calls }: HandlersDeps): Map<string, Handler> {
  const figures = new ProcessReader();
  return new Map([
    ["/metrics", memberMetrics(() => client.pool.statuses.map(({ url }) => parseEndpoint(url)), credentials)],
    ["/health", readHealth(client)],
    ["/proxy/metrics", ownMetrics(calls, () => figures.read())],
    ["/proxy/health", fullHealth(client)],
  ]);
}

function profilesFor({ clients }: ProxyRequest, logger: StructuredLogger): (readonly [string, Handler])[] {
  if (!clients.hasProfiles) return [];
  logger.info("gRPC proxy enabled pprof", { path: "/debug/pprof" });
  return profileHandlers(
    nodeProfiler((message) => logger.warn(message)),
    process.argv,
  );
}
