/**
 * The discovery settings of a member: DNS, a discovery service, or none. The rules are those of etcd and its client.
 */

import { type FlagValues, type Parsed, quote } from "@quorate/flags";
import type { Discovery, DiscoveryService } from "../start/discovery/discovery.ts";
import type { Config } from "./config.ts";
import { accessOf } from "./remote-cluster.ts";

type DiscoverySettings = { readonly discovery: Discovery } & Partial<Pick<Config, "initialClusterToken">>;

/** Undefined if discovery is not used. */
export function discoveryOf(values: FlagValues): Parsed<DiscoverySettings> | undefined {
  const domain = values.text("discovery-srv");
  if (domain !== "") {
    return { value: { discovery: { kind: "dns", domain, serviceName: values.text("discovery-srv-name") } } };
  }
  if (values.texts("discovery-endpoints").length === 0) return undefined;
  const token = values.text("discovery-token");
  if (token.split("/").some((part) => ["", ".", ".."].includes(part))) {
    return { problem: `--discovery-token ${quote(token)} must not have empty parts, . or .. between slashes` };
  }
  const skipsVerification = values.isOn("discovery-insecure-skip-tls-verify");
  const prefersTls = skipsVerification || !values.isOn("discovery-insecure-transport");
  const access = accessOf(values, "discovery", "discovery-endpoints", prefersTls);
  if ("problem" in access) return access;
  const service: DiscoveryService = {
    token,
    ...access.value,
    dialTimeoutMs: values.number("discovery-dial-timeout"),
    requestTimeoutMs: values.number("discovery-request-timeout"),
    keepaliveTimeMs: values.number("discovery-keepalive-time"),
    keepaliveTimeoutMs: values.number("discovery-keepalive-timeout"),
    skipsVerification,
  };
  // Use the discovery token as the cluster token, as etcd does, so that a mixed cluster derives the same member IDs.
  return { value: { discovery: { kind: "service", ...service }, initialClusterToken: token } };
}
