/** Derives from the configuration which web pages and host names the client port accepts. */
import type { AccessRules } from "@quorate/http";
import type { Config } from "../config/config.ts";

export function accessRulesOf(config: Config, isAuthEnabled?: () => boolean): AccessRules {
  const ownUrls = [
    config.advertiseClientUrls,
    config.listenClientUrls,
    config.listenClientHttpUrls,
    config.listenMetricsUrls,
    config.initialAdvertisePeerUrls,
    config.listenPeerUrls,
    config.initialCluster.get(config.name) ?? [],
  ].flat();
  const allowedHosts = [...config.allowedHosts, ...ownUrls.map(({ host }) => host)];
  return { hostWhitelist: config.hostWhitelist, corsOrigins: config.cors, allowedHosts, isAuthEnabled };
}
