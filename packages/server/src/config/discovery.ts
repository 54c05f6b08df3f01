/**
 * The discovery settings of a member: DNS, a discovery service, or none. The rules are those of etcd and its client.
 */

import { type FlagValues, type MemberUrl, type Parsed, parseUrls, quote } from "@quorate/flags";
import type { Discovery, DiscoveryService } from "../discovery/discovery.ts";
import type { Config } from "./config.ts";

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
  const [certFile, keyFile] = [values.text("discovery-cert"), values.text("discovery-key")];
  if ((certFile === "") !== (keyFile === "")) {
    return { problem: `--discovery-cert and --discovery-key must both be present[key: ${keyFile}, cert: ${certFile}]` };
  }
  const endpoints = endpointsOf(values);
  if ("problem" in endpoints) return endpoints;
  const service: DiscoveryService = {
    token,
    endpoints: endpoints.value,
    dialTimeoutMs: values.number("discovery-dial-timeout"),
    requestTimeoutMs: values.number("discovery-request-timeout"),
    keepaliveTimeMs: values.number("discovery-keepalive-time"),
    keepaliveTimeoutMs: values.number("discovery-keepalive-timeout"),
    certFile,
    keyFile,
    caFile: values.text("discovery-cacert"),
    skipsVerification: values.isOn("discovery-insecure-skip-tls-verify"),
    ...credentialsOf(values),
  };
  // Member IDs are derived from this token, so it must match etcd's in a mixed cluster.
  return { value: { discovery: { kind: "service", ...service }, initialClusterToken: token } };
}

/** The scheme decides whether TLS is used; without a scheme the TLS flags do. */
function endpointsOf(values: FlagValues): Parsed<readonly MemberUrl[]> {
  const asksTls = ["discovery-cert", "discovery-cacert"].some((flag) => values.text(flag) !== "");
  const isSecure =
    asksTls || values.isOn("discovery-insecure-skip-tls-verify") || !values.isOn("discovery-insecure-transport");
  const endpoints: MemberUrl[] = [];
  for (const text of values.texts("discovery-endpoints")) {
    const parsed = parseUrls(text.includes("://") ? text : `${isSecure ? "https" : "http"}://${text}`);
    if ("problem" in parsed) return { problem: `--discovery-endpoints: ${parsed.problem}` };
    const url = parsed.value[0]!;
    if (url.socket !== undefined) return { problem: `--discovery-endpoints: not an address with a port: ${text}` };
    endpoints.push(url);
  }
  return { value: endpoints };
}

/** Accepts NAME:PASSWORD, as etcdctl does. */
function credentialsOf(values: FlagValues): Pick<DiscoveryService, "user" | "password"> {
  const [user, password] = [values.text("discovery-user"), values.text("discovery-password")];
  const at = user.indexOf(":");
  if (password !== "" || at < 0) return { user, password };
  return { user: user.slice(0, at), password: user.slice(at + 1) };
}
