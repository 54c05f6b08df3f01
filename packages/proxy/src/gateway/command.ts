/** The command line of `quorate gateway`, with etcd's flags and defaults. Does no I/O. */
import { type Command, type Flag, flag, type MemberUrl, type Parsed, parseUrls, quote, refuse } from "@quorate/flags";
import { DISCOVERY_FLAGS, type Discovery, readDiscovery, readStart, type StartCommand } from "../start-command.ts";
import type { Endpoint } from "./endpoint-list.ts";

export type GatewayRequest = {
  readonly listen: MemberUrl;
  /** Undefined if the endpoints come from `discovery` alone. */
  readonly endpoints: readonly Endpoint[] | undefined;
  readonly discovery: Discovery | undefined;
  readonly retryDelayMs: number;
};

const GATEWAY: Command = {
  name: "quorate gateway",
  about: ["Forwards connections to the members of a cluster, for clients that know only one address."],
  usage: [["quorate gateway start [flags]", 'See "quorate gateway start --help".']],
};

const FLAGS: readonly Flag[] = [
  flag("list", "endpoints", "127.0.0.1:2379", "comma-separated members to forward connections to"),
  flag("string", "listen-addr", "127.0.0.1:23790", "address to listen on for clients"),
  flag("duration", "retry-delay", "1m0s", "how long to wait before retrying an unreachable member"),
  ...DISCOVERY_FLAGS,
  flag("string", "trusted-ca-file", "", "CA that must have signed discovered members' certificates for the domain"),
];

export const START: Command = {
  name: "quorate gateway start",
  about: ["Forwards each TCP connection to the next reachable member. Traffic is not inspected: TLS is end to end."],
  usage: [["quorate gateway start [flags]"]],
  sections: [["Flags", FLAGS]],
};

/** Reads the arguments after `gateway`. */
export function readGatewayCommand(argv: readonly string[]): StartCommand<GatewayRequest> {
  const line = readStart(GATEWAY, START, argv);
  if (line.kind !== "flags") return line;
  const flags = line.values;
  const listen = parseUrls(`http://${flags.text("listen-addr")}`);
  if ("problem" in listen) return refuse(`failed to validate listen address: ${flags.text("listen-addr")}`);
  const discovery = readDiscovery(flags, "trusted-ca-file");
  const endpoints = readEndpoints(flags.texts("endpoints"));
  if ("problem" in endpoints) return refuse(endpoints.problem);
  return {
    kind: "start",
    request: {
      listen: listen.value[0]!,
      endpoints: discovery === undefined || flags.isGiven("endpoints") ? endpoints.value : undefined,
      discovery,
      retryDelayMs: flags.number("retry-delay"),
    },
  };
}

/** Parses the endpoints. Each is host:port or a URL, of which only the host and the port are used. */
function readEndpoints(texts: readonly string[]): Parsed<readonly Endpoint[]> {
  const endpoints: Endpoint[] = [];
  for (const text of texts) {
    const url = parseUrls(`http://${text.replace(/^[a-z]+:\/\//i, "").replace(/\/.*$/, "")}`);
    const one = "value" in url ? url.value[0] : undefined;
    if (one === undefined || one.host === "") return { problem: `error parsing endpoint ${quote(text)}` };
    endpoints.push({ host: one.host, port: one.port, priority: 0, weight: 0 });
  }
  return endpoints.length === 0 ? { problem: "no endpoints found" } : { value: endpoints };
}
