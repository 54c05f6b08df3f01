/** Fills in the initial cluster from DNS or from a discovery service. */
import { setTimeout as after } from "node:timers/promises";
import { StartError, unreachable } from "@quorate/base";
import { parseInitialCluster, textsOf } from "@quorate/flags";
import { bootstrapMemberId } from "@quorate/machine";
import { sha1 } from "@quorate/storage";
import type { Config } from "../../config/config.ts";
import type { DiscoveryService } from "./discovery.ts";
import { openRegistry } from "./node-registry-client.ts";
import { type DiscoveryHost, discoverCluster } from "./node-srv-members.ts";
import { joinCluster } from "./register.ts";
import { refusal, registrationOf } from "./registry.ts";

/**
 * Returns the configuration with the discovered members, if it uses discovery.
 * @throws StartError.
 */
export async function withDiscoveredMembers(options: Config, host: DiscoveryHost): Promise<Config> {
  const { discovery } = options;
  switch (discovery?.kind) {
    case undefined:
      return options;
    case "dns":
      return { ...options, initialCluster: await discoverCluster(options, discovery, host) };
    case "service":
      return { ...options, initialCluster: await joinByService(options, discovery, host) };
    default:
      return unreachable(discovery);
  }
}

async function joinByService(
  { name, initialAdvertisePeerUrls, initialClusterState }: Config,
  service: DiscoveryService,
  { logger }: DiscoveryHost,
): Promise<Config["initialCluster"]> {
  if (initialClusterState === "existing") {
    const why = "a discovery service knows the members of new clusters only; one that exists needs --initial-cluster";
    throw new StartError("JoinFailed", why);
  }
  const { token } = service;
  const urls = textsOf(initialAdvertisePeerUrls);
  const own = registrationOf(token, bootstrapMemberId(urls, token, sha1), name, urls);
  logger.info("Bootstrapping cluster using v3 discovery.", {
    "discovery-token": token,
    "discovery-endpoints": textsOf(service.endpoints).join(","),
  });
  const client = await openRegistry(service);
  try {
    const found = await joinCluster(client, own, { logger, pause: (ms) => after(ms) });
    logger.info("discovery joined cluster successfully", { cluster: found });
    const cluster = parseInitialCluster(found);
    if ("problem" in cluster) throw refusal(`discovery: invalid peer URL: ${cluster.problem}`);
    return cluster.value;
  } finally {
    client.close();
  }
}
