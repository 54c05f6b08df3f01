/** Builds the proxy's configuration from its flags. Reads the TLS files, but does not use the network. */
import {
  clientTlsOf,
  type FlagValues,
  type MemberUrl,
  memberTlsOf,
  type Parsed,
  type ProxyTlsHost,
  parseEndpoints,
  parseUrls,
  quote,
  type TlsConfig,
} from "@quorate/flags";
import { type Discovery, readDiscovery } from "../start-command.ts";

/** Keepalive settings; Infinity disables them. */
export type Pings = { readonly intervalMs: number; readonly timeoutMs: number };

/** The settings of connections to members. */
export type MemberSide = {
  /** Undefined if no TLS flag was given; https endpoints are then verified with the system's CAs. */
  readonly tls: TlsConfig | undefined;
  readonly skipsVerification: boolean;
  readonly pings: Pings & { readonly withoutStreams: boolean };
  readonly maxReceiveBytes: number;
};

/** The settings of connections from clients. */
export type ClientSide = {
  readonly listen: MemberUrl;
  readonly tls: TlsConfig | undefined;
  readonly pings: Pings & { readonly minTimeMs: number };
  readonly maxConcurrentStreams: number;
  readonly maxRequestBytes: number;
  readonly hasProfiles: boolean;
  readonly metricsUrl: MemberUrl | undefined;
};

/** The key prefix under which the proxy registers itself, and the TTL of the registration's lease. */
export type Registration = { readonly prefix: string; readonly ttlSeconds: number };

export type ProxyRequest = {
  readonly endpoints: readonly MemberUrl[];
  readonly discovery: Discovery | undefined;
  /** How often to update the endpoints from the member list, or 0 for never. */
  readonly syncIntervalMs: number;
  readonly members: MemberSide;
  readonly clients: ClientSide;
  readonly namespace: string;
  /**
   * The proxy's URL in the member list that clients get. If it is empty, clients get the cluster's real member list.
   */
  readonly advertiseUrl: string;
  readonly registration: Registration | undefined;
  /** With 0, the limit is detected. A negative value turns the budget of clients off. */
  readonly memoryLimitBytes: number;
};

/** As in etcd, these limits apply if --max-send-bytes or --max-recv-bytes is 0 or less. */
const DEFAULT_SEND_BYTES = 2 * 1024 * 1024;
const DEFAULT_RECEIVE_BYTES = 2 ** 31 - 1;

export function readRequest(flags: FlagValues, host: ProxyTlsHost): Parsed<ProxyRequest> {
  const registration = readRegistration(flags);
  if ("problem" in registration) return registration;
  const members = readMemberSide(flags, host);
  if ("problem" in members) return members;
  const clients = readClientSide(flags, host);
  if ("problem" in clients) return clients;
  const { tls, skipsVerification } = members.value;
  const endpoints = parseEndpoints(flags.texts("endpoints"), tls !== undefined || skipsVerification);
  if ("problem" in endpoints) return endpoints;
  return {
    value: {
      endpoints: endpoints.value,
      discovery: readDiscovery(flags, "cacert"),
      syncIntervalMs: flags.number("endpoints-auto-sync-interval"),
      members: members.value,
      clients: clients.value,
      namespace: flags.text("namespace"),
      advertiseUrl: flags.text("advertise-client-url"),
      registration: registration.value,
      memoryLimitBytes: flags.number("memory-limit-bytes"),
    },
  };
}

function readRegistration(flags: FlagValues): Parsed<Registration | undefined> {
  const prefix = flags.text("resolver-prefix");
  const ttlSeconds = flags.number("resolver-ttl");
  if (prefix === "") return ttlSeconds > 0 ? { problem: 'invalid resolver-prefix ""' } : { value: undefined };
  if (ttlSeconds < 1) return { problem: `invalid resolver-ttl ${ttlSeconds}` };
  if (flags.text("advertise-client-url") === "") return { problem: 'invalid advertise-client-url ""' };
  return { value: { prefix, ttlSeconds } };
}

function readMemberSide(flags: FlagValues, host: ProxyTlsHost): Parsed<MemberSide> {
  const tls = memberTlsOf(flags, host);
  if ("problem" in tls) return tls;
  const maxReceiveBytes = flags.number("max-recv-bytes");
  return {
    value: {
      tls: tls.value,
      skipsVerification: flags.isOn("insecure-skip-tls-verify"),
      pings: {
        intervalMs: orNever(flags.number("dial-keepalive-time")),
        timeoutMs: orNever(flags.number("dial-keepalive-timeout")),
        withoutStreams: flags.isOn("permit-without-stream"),
      },
      maxReceiveBytes: maxReceiveBytes > 0 ? maxReceiveBytes : DEFAULT_RECEIVE_BYTES,
    },
  };
}

function readClientSide(flags: FlagValues, host: ProxyTlsHost): Parsed<ClientSide> {
  const listen = urlOf(`http://${flags.text("listen-addr")}`);
  if (listen === undefined) return { problem: `failed to validate listen address: ${flags.text("listen-addr")}` };
  const metricsUrl = urlOf(flags.text("metrics-addr"));
  if (metricsUrl === undefined && flags.text("metrics-addr") !== "") {
    const given = quote(flags.text("metrics-addr"));
    return { problem: `cannot parse ${given}: --metrics-addr takes a URL such as http://127.0.0.1:2381` };
  }
  const tls = clientTlsOf(flags, host, listen.host);
  if ("problem" in tls) return tls;
  if (metricsUrl?.secure === true && tls.value === undefined) {
    return { problem: "TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url" };
  }
  const maxSendBytes = flags.number("max-send-bytes");
  return {
    value: {
      listen,
      tls: tls.value,
      pings: {
        minTimeMs: flags.number("grpc-keepalive-min-time"),
        intervalMs: orNever(flags.number("grpc-keepalive-interval")),
        timeoutMs: orNever(flags.number("grpc-keepalive-timeout")),
      },
      maxConcurrentStreams: flags.number("max-concurrent-streams"),
      maxRequestBytes: maxSendBytes > 0 ? maxSendBytes : DEFAULT_SEND_BYTES,
      hasProfiles: flags.isOn("enable-pprof"),
      metricsUrl,
    },
  };
}

function urlOf(text: string): MemberUrl | undefined {
  const urls = parseUrls(text);
  return "value" in urls ? urls.value[0] : undefined;
}

function orNever(ms: number): number {
  return ms > 0 ? ms : Number.POSITIVE_INFINITY;
}
