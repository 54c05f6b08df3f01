/** What `quorate gateway ...` asks for, with etcd's flags. Nothing is opened or looked up here. */
import { FlagReader, type MemberUrl, parseUrls, quote, readWords } from "@quorate/flags";
import type { Endpoint } from "./endpoint-list.ts";
import { GATEWAY_HELP, START_FLAGS, START_HELP } from "./help.ts";

/** Where DNS is asked for the members. */
export type Discovery = {
  readonly domain: string;
  /** Suffix of the service; "" for none. */
  readonly serviceName: string;
  readonly isInsecure: boolean;
  /** Undefined: certificates are not looked at. */
  readonly trustedCaFile: string | undefined;
};

export type GatewayRequest = {
  readonly listen: MemberUrl;
  /** Undefined: `discovery` alone names them. */
  readonly endpoints: readonly Endpoint[] | undefined;
  readonly discovery: Discovery | undefined;
  readonly retryDelayMs: number;
};

export type GatewayCommand =
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "refuse"; readonly problem: string }
  | { readonly kind: "start"; readonly request: GatewayRequest };

/** @param argv the words behind `gateway` */
export function readGatewayCommand(argv: readonly string[]): GatewayCommand {
  const [first = "--help"] = argv;
  if (first === "start" || startsLater(argv)) return readStart(argv);
  if (first === "--help" || first === "-h" || first === "help") return { kind: "print", text: GATEWAY_HELP };
  const what = first.startsWith("-") ? `unknown flag: ${first}` : `unknown command "${first}" for "quorate gateway"`;
  return refuse(`${what}\nRun 'quorate gateway --help' for usage.`);
}

/** Flags may come before the command. */
function startsLater(argv: readonly string[]): boolean {
  const words = readWords(argv, START_FLAGS);
  return words.kind === "words" && words.files[0] === "start";
}

/** @param argv with "start" as its first word that belongs to no flag */
function readStart(argv: readonly string[]): GatewayCommand {
  const words = readWords(argv, START_FLAGS);
  if (words.kind === "help") return { kind: "print", text: START_HELP };
  if (words.kind === "problem") return refuse(`${words.problem}\nRun 'quorate gateway start --help' for usage.`);
  const [, unexpected] = words.files;
  if (unexpected !== undefined) return refuse(`unknown command "${unexpected}" for "quorate gateway start"`);
  const flags = new FlagReader(words.flags);
  const listen = parseUrls(`http://${flags.text("listen-addr")}`);
  if ("problem" in listen) return refuse(`failed to validate listen address: ${flags.text("listen-addr")}`);
  const discovery = readDiscovery(flags, "trusted-ca-file");
  const endpoints = readEndpoints(flags.texts("endpoints"));
  if ("problem" in endpoints) return refuse(endpoints.problem);
  const isNamed = discovery === undefined || words.given.has("endpoints");
  return {
    kind: "start",
    request: {
      listen: listen.value[0]!,
      endpoints: isNamed ? endpoints.value : undefined,
      discovery,
      retryDelayMs: flags.duration("retry-delay"),
    },
  };
}

/** Undefined where DNS is not to be asked. @param authorities the flag that names their file */
export function readDiscovery(flags: FlagReader, authorities: string): Discovery | undefined {
  const domain = flags.text("discovery-srv");
  if (domain === "") return undefined;
  return {
    domain,
    serviceName: flags.text("discovery-srv-name"),
    isInsecure: flags.isOn("insecure-discovery"),
    trustedCaFile: flags.text(authorities) || undefined,
  };
}

/** host:port, or a URL, of which only these count. */
function readEndpoints(
  texts: readonly string[],
): { readonly value: readonly Endpoint[] } | { readonly problem: string } {
  const endpoints: Endpoint[] = [];
  for (const text of texts) {
    const url = parseUrls(`http://${text.replace(/^[a-z]+:\/\//i, "").replace(/\/.*$/, "")}`);
    const one = "value" in url ? url.value[0] : undefined;
    if (one === undefined || one.host === "") return { problem: `error parsing endpoint ${quote(text)}` };
    endpoints.push({ host: one.host, port: one.port, priority: 0, weight: 0 });
  }
  return endpoints.length === 0 ? { problem: "no endpoints found" } : { value: endpoints };
}

function refuse(problem: string): GatewayCommand {
  return { kind: "refuse", problem };
}
