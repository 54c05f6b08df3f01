/** Validates flag values: etcd's checks in etcd's order and wording, then the flags that Quorate does not support. */

import { addressOfUrl, type FlagValues, formatGoDuration, isIp, quote, textsOf } from "@quorate/flags";
import type { BuildInput } from "./build-input.ts";
import { FLAGS } from "./flags.ts";

const MAX_ELECTION_MS = 50_000;
/** A tracing rate is per million. */
const MAX_SAMPLING_RATE = 1_000_000;

/** Checks the flag values, and returns the first error message, if any. */
export function validate(input: BuildInput): string | undefined {
  const { values } = input;
  return (
    urlProblem(input) ??
    bootstrapProblem(values) ??
    timingProblem(values) ??
    boundsProblem(values) ??
    unsupportedFlag(values)
  );
}

function urlProblem({ values, fromFile }: BuildInput): string | undefined {
  for (const flag of ["listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"]) {
    for (const url of values.urls(flag)) {
      if (url.socket === undefined && url.host.toLowerCase() !== "localhost" && !isIp(url.host))
        return `expected IP in URL for binding (${url.text})`;
    }
  }
  const forGrpc = new Set(values.urls("listen-client-urls").map((url) => addressOfUrl(url)));
  const both = values.urls("listen-client-http-urls").find((url) => forGrpc.has(addressOfUrl(url)));
  if (both !== undefined) {
    return `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${both.text}`;
  }
  for (const [flag, form] of [
    ["initial-advertise-peer-urls", 'must be "host:port"'],
    ["advertise-client-urls", 'must be in the format "host:port"'],
  ] as const) {
    const urls = values.urls(flag);
    const empty = urls.find(({ host, socket }) => socket === undefined && host === "");
    if (empty !== undefined) {
      return `--${flag} ${quote(textsOf(urls).join(","))} ${form} (unexpected empty host (${empty.text}))`;
    }
  }
  if (values.isGiven("listen-client-urls") && !fromFile && !values.isGiven("advertise-client-urls")) {
    return "--advertise-client-urls is required when --listen-client-urls is set explicitly";
  }
  return undefined;
}

function bootstrapProblem(values: FlagValues): string | undefined {
  const endpoints = values.texts("discovery-endpoints");
  const byEndpoints = values.text("discovery-token") !== "" || endpoints.length > 0;
  const byDns = values.text("discovery-srv") !== "";
  const ways = [values.isGiven("initial-cluster") && values.text("initial-cluster") !== "", byEndpoints, byDns];
  if (ways.filter(Boolean).length > 1) {
    const choices = '"initial-cluster", "discovery-endpoints" or "discovery-srv"';
    return `multiple discovery or bootstrap flags are set. Choose one of ${choices}`;
  }
  if (byEndpoints) {
    if (values.text("discovery-token") === "" || endpoints.length === 0) {
      return "both --discovery-token and --discovery-endpoints must be set";
    }
    if (endpoints.includes("")) return "--discovery-endpoints must not contain empty endpoints";
  }
  return undefined;
}

function timingProblem(values: FlagValues): string | undefined {
  const heartbeat = values.number("heartbeat-interval");
  const election = values.number("election-timeout");
  if (heartbeat === 0) return `--heartbeat-interval must be >0 (set to ${heartbeat}ms)`;
  if (election === 0) return `--election-timeout must be >0 (set to ${election}ms)`;
  if (5 * heartbeat > election) {
    return `--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`;
  }
  if (election > MAX_ELECTION_MS) {
    return `--election-timeout[${election}ms] is too long, and should be set less than ${MAX_ELECTION_MS}ms`;
  }
  const check = values.number("compact-hash-check-time");
  if (check <= 0) return `--compact-hash-check-time must be >0 (set to ${formatGoDuration(check)})`;
  return undefined;
}

function boundsProblem(values: FlagValues): string | undefined {
  if (values.number("max-learners") < 0) return "--max-learners must not be negative";
  if (values.number("max-request-bytes") === 0) return "--max-request-bytes must be >0 (set to 0)";
  const rate = values.number("distributed-tracing-sampling-rate");
  if (values.isOn("enable-distributed-tracing") && (rate < 0 || rate > MAX_SAMPLING_RATE)) {
    return `distributed tracing sampling rate must be between 0 and ${MAX_SAMPLING_RATE} (set to ${rate})`;
  }
  const gone = values.text("v2-deprecation");
  if (values.isOn("enable-v2") && gone !== "not-yet") {
    return `--enable-v2 and --v2-deprecation=${gone} are mutually exclusive`;
  }
  const version = values.text("advertise-version");
  if (!/^(0|[1-9]\d{0,8})\.(0|[1-9]\d{0,8})\.(0|[1-9]\d{0,8})$/.test(version)) {
    return `--advertise-version must be a version N.N.N, not ${quote(version)}`;
  }
  for (const side of ["client", "peer"]) {
    const [names, hosts] = [values.texts(`${side}-cert-allowed-cn`), values.texts(`${side}-cert-allowed-hostname`)];
    if (names.length === 0 || hosts.length === 0) continue;
    const [cns, hostnames] = [names.map(quote).join(" "), hosts.map(quote).join(" ")];
    return `AllowedCNs and AllowedHostnames are mutually exclusive (cns=[${cns}], hostnames=[${hostnames}])`;
  }
  return undefined;
}

/** Reports the first unsupported flag that is not at its default. */
function unsupportedFlag(values: FlagValues): string | undefined {
  for (const spec of FLAGS) {
    if (spec.unsupported === undefined || values.isDefault(spec.name)) continue;
    return `--${spec.name} is not supported: ${spec.unsupported}`;
  }
  return undefined;
}
