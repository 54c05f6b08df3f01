/** `quorate gateway start`: a TCP proxy in front of a cluster. A separate program, which a member never loads. */

import {
  discoverEndpoints,
  type Endpoint,
  findOwnAddress,
  formatEndpoint,
  type GatewayRequest,
  type RunningProxy,
  readGatewayCommand,
  runProxy,
  TcpProxy,
} from "@quorate/proxy";
import { tuneMemory } from "@quorate/server";
import type { StructuredLogger } from "@quorate/telemetry";
import { newSrvLookup } from "@quorate/tls";

async function start(request: GatewayRequest, logger: StructuredLogger): Promise<RunningProxy> {
  tuneMemory();
  const endpoints = await endpointsFor(request, logger);
  const own = await findOwnAddress(endpoints, request.listen);
  if (own !== undefined)
    throw new Error(`the endpoint ${formatEndpoint(own)} is the address that the gateway listens on`);
  const proxy = new TcpProxy({ endpoints, retryDelayMs: request.retryDelayMs, logger });
  const port = await proxy.listen(request.listen);
  const listening = formatEndpoint({ host: request.listen.host, port });
  logger.info("ready to proxy client requests", { endpoints: endpoints.map(formatEndpoint), "listen-addr": listening });
  return { ready: Promise.resolve() };
}

/** Prefers DNS, and falls back to --endpoints if that finds nothing. */
async function endpointsFor(
  { discovery, endpoints = [] }: GatewayRequest,
  logger: StructuredLogger,
): Promise<readonly Endpoint[]> {
  const discovered =
    discovery === undefined ? [] : await discoverEndpoints(discovery, { lookup: newSrvLookup(), logger });
  const found = discovered.length > 0 ? discovered : endpoints;
  if (found.length === 0) throw new Error("no endpoints found");
  return found;
}

await runProxy(readGatewayCommand(process.argv.slice(3)), {
  caller: "server/gateway-main.ts",
  start,
  exit: (code) => process.exit(code),
});
