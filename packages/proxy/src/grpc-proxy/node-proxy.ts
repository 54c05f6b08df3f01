/** A running proxy, put together from what its flags ask for. */
import { hostname } from "node:os";
import { type MemberUrl, parseEndpoints } from "@quorate/flags";
import { route } from "@quorate/fronts";
import { Turn } from "@quorate/grpc";
import { type Handler, nodeProfiler, profileHandlers } from "@quorate/http";
import { encodeUtf8 } from "@quorate/proto";
import { GrpcMetrics, ProcessReader, type StructuredLogger } from "@quorate/telemetry";
import { newSrvLookup } from "@quorate/tls";
import { discoverEndpoints } from "../gateway/node-discover.ts";
import { findOwnAddress } from "../gateway/node-own-address.ts";
import type { RunningFront } from "../node-front-program.ts";
import { fullHealth, readHealth } from "./health.ts";
import type { ListedProxy } from "./listing.ts";
import { MemberClient } from "./member-client.ts";
import { ownMemberList } from "./member-list.ts";
import { ownMetrics } from "./metrics.ts";
import { translationsInto } from "./namespace.ts";
import { syncEndpoints } from "./node-endpoint-sync.ts";
import { type MemberCredentials, memberCredentials, memberDial } from "./node-member-dial.ts";
import { memberMetrics } from "./node-member-metrics.ts";
import { Members } from "./node-members.ts";
import { ProxyPorts } from "./node-proxy-ports.ts";
import { Listing } from "./node-registration.ts";
import type { ProxyRequest } from "./request.ts";
import { proxyRouter } from "./router.ts";

/** Open calls may end within so long; watchers do not, and go on elsewhere. */
const GRACE_MS = 500;

/** @throws where it cannot start. Members need not answer yet. */
export async function startProxy(request: ProxyRequest, logger: StructuredLogger): Promise<RunningFront> {
  const { namespace, advertiseUrl, syncIntervalMs } = request;
  const endpoints = await endpointsFor(request, logger);
  const own = await findOwnAddress(endpoints, request.clients.listen).catch(() => undefined);
  if (own !== undefined) throw new Error(`the endpoint ${own.text} is the address that the proxy listens on`);
  const turn = new Turn();
  const credentials = memberCredentials(request.members, logger);
  const members = new Members(endpoints, { dialOf: memberDial(request.members, credentials, turn), logger });
  const client = new MemberClient(members);
  const place = request.registration && {
    ...request.registration,
    prefix: `${namespace}${request.registration.prefix}`,
  };
  const self: ListedProxy = { address: advertiseUrl, name: hostname() };
  const calls = new GrpcMetrics(false);
  const router = proxyRouter({
    members,
    now: turn.now,
    metrics: calls,
    translations: namespace === "" ? new Map() : translationsInto(encodeUtf8(namespace)),
    own: advertiseUrl === "" ? new Map() : ownMemberList({ self, prefix: place?.prefix, client }),
  });
  const pages = pagesOf(request, { members, client, credentials, calls });
  const ports = new ProxyPorts(request.clients, {
    router,
    pages: route(new Map([...pages, ...profilesFor(request, logger)])),
    metricsPages: route(pages),
    turn,
    logger,
  });
  const address = await ports.listen();
  if (syncIntervalMs > 0) syncEndpoints(syncIntervalMs, { members, client, logger });
  const listing = place && new Listing(self, place, { client, logger });
  logger.info("started gRPC proxy", { address });
  return {
    ready: Promise.resolve(),
    stop: async () => {
      await Promise.all([listing?.end(), ports.close(GRACE_MS)]);
    },
  };
}

/** DNS goes first; what --endpoints names serves where that comes to nothing. */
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

type PagesDeps = {
  readonly members: Members;
  readonly client: MemberClient;
  readonly credentials: MemberCredentials;
  readonly calls: GrpcMetrics;
};

function pagesOf(
  { namespace }: ProxyRequest,
  { members, client, credentials, calls }: PagesDeps,
): Map<string, Handler> {
  const key = encodeUtf8(`${namespace}a`);
  const figures = new ProcessReader();
  return new Map([
    ["/metrics", memberMetrics(() => members.endpoints, credentials)],
    ["/health", readHealth(client, key)],
    ["/proxy/metrics", ownMetrics(calls, () => figures.read())],
    ["/proxy/health", fullHealth(client, key)],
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
