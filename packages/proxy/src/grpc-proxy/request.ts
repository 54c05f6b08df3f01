/** What the flags of a start ask for. Files of TLS are read; nothing is opened or looked up. */
import {
  clientTlsOf,
  type FlagReader,
  type MemberUrl,
  memberTlsOf,
  type Parsed,
  type ProxyTlsHost,
  parseEndpoints,
  parseUrls,
  quote,
  type TlsConfig,
} from "@quorate/flags";
import { type Discovery, readDiscovery } from "../gateway/command.ts";

/** Pings of one side; Infinity for never. */
export type Pings = { readonly intervalMs: number; readonly timeoutMs: number };

/** How the proxy talks to members. */
export type MemberSide = {
  /** Undefined: none of its flags was given. Members whose URL says https are dialled with the system's authorities. */
  readonly tls: TlsConfig | undefined;
  readonly skipsVerification: boolean;
  readonly pings: Pings & { readonly withoutStreams: boolean };
  readonly maxReceiveBytes: number;
};

/** How clients talk to the proxy. */
export type ClientSide = {
  readonly listen: MemberUrl;
  readonly tls: TlsConfig | undefined;
  readonly pings: Pings & { readonly minTimeMs: number };
  readonly maxConcurrentStreams: number;
  readonly maxRequestBytes: number;
  readonly hasProfiles: boolean;
  readonly metricsUrl: MemberUrl | undefined;
};

/** Where proxies of one cluster are listed. */
export type Registration = { readonly prefix: string; readonly ttlSeconds: number };

export type ProxyRequest = {
  readonly endpoints: readonly MemberUrl[];
  readonly discovery: Discovery | undefined;
  /** 0: the list of members is not read. */
  readonly syncIntervalMs: number;
  readonly members: MemberSide;
  readonly clients: ClientSide;
  readonly namespace: string;
  /** What clients see as the only member; "": they see the cluster's. */
  readonly advertiseUrl: string;
  readonly registration: Registration | undefined;
};

/** etcd's, where a limit is set to 0 or less. */
const DEFAULT_SEND_BYTES = 2 * 1024 * 1024;
const DEFAULT_RECEIVE_BYTES = 2 ** 31 - 1;

export function readRequest(flags: FlagReader, host: ProxyTlsHost): Parsed<ProxyRequest> {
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
      syncIntervalMs: flags.duration("endpoints-auto-sync-interval"),
      members: members.value,
      clients: clients.value,
      namespace: flags.text("namespace"),
      advertiseUrl: flags.text("advertise-client-url"),
      registration: registration.value,
    },
  };
}

function readRegistration(flags: FlagReader): Parsed<Registration | undefined> {
  const prefix = flags.text("resolver-prefix");
  const ttlSeconds = flags.number("resolver-ttl");
  if (prefix === "") return ttlSeconds > 0 ? { problem: 'invalid resolver-prefix ""' } : { value: undefined };
  if (ttlSeconds < 1) return { problem: `invalid resolver-ttl ${ttlSeconds}` };
  if (flags.text("advertise-client-url") === "") return { problem: 'invalid advertise-client-url ""' };
  return { value: { prefix, ttlSeconds } };
}

function readMemberSide(flags: FlagReader, host: ProxyTlsHost): Parsed<MemberSide> {
  const tls = memberTlsOf(flags, host);
  if ("problem" in tls) return tls;
  const maxReceiveBytes = flags.number("max-recv-bytes");
  return {
    value: {
      tls: tls.value,
      skipsVerification: flags.isOn("insecure-skip-tls-verify"),
      pings: {
        intervalMs: orNever(flags.duration("dial-keepalive-time")),
        timeoutMs: orNever(flags.duration("dial-keepalive-timeout")),
        withoutStreams: flags.isOn("permit-without-stream"),
      },
      maxReceiveBytes: maxReceiveBytes > 0 ? maxReceiveBytes : DEFAULT_RECEIVE_BYTES,
    },
  };
}

function readClientSide(flags: FlagReader, host: ProxyTlsHost): Parsed<ClientSide> {
  const listen = urlOf(`http://${flags.text("listen-addr")}`);
  if (listen === undefined) return { problem: `failed to validate listen address: ${flags.text("listen-addr")}` };
  const metricsUrl = urlOf(flags.text("metrics-addr"));
  if (metricsUrl === undefined && flags.text("metrics-addr") !== "") {
    return {
      problem: `cannot parse ${quote(flags.text("metrics-addr"))}: --metrics-addr takes a URL such as http://127.0.0.1:2381`,
    };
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
        minTimeMs: flags.duration("grpc-keepalive-min-time"),
        intervalMs: orNever(flags.duration("grpc-keepalive-interval")),
        timeoutMs: orNever(flags.duration("grpc-keepalive-timeout")),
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
