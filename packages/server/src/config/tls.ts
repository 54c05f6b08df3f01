/**
 * Builds a member's TLS settings for clients and for peers. It decides where the certificates come from, and reports
 * flags that are missing or have no effect. A restriction of certificates that has no effect is an error.
 */

import {
  type DroppedRestriction,
  droppedRestriction,
  type FlagValues,
  loadTls,
  type MemberUrl,
  OWN_CERTIFICATES,
  ownTls,
  type Parsed,
  RESTRICTIONS,
  suitesWithoutHttp2,
  type TlsConfig,
  type TlsRules,
  termsOf,
  tlsRules,
} from "@quorate/flags";
import type { BuildInput } from "./build-input.ts";
import type { Config } from "./config.ts";
import { fileKeyOf } from "./flags.ts";
import type { Notice } from "./notice.ts";

type TlsSettings = Pick<Config, "clientTls" | "peerTls">;

/** Returns the client and peer TLS settings. Self-signed certificates are stored under `dataDir`. */
export function tlsOf(input: BuildInput, dataDir: string): Parsed<TlsSettings> {
  const { values } = input;
  const rules = tlsRules(values);
  if ("problem" in rules) return rules;
  const client = [...values.urls("listen-client-urls"), ...values.urls("listen-client-http-urls")];
  const problem = missingPair(values, client) ?? suitesProblem(input, client) ?? validityProblem(values);
  if (problem !== undefined) return { problem };
  const dropped = droppedRestrictions(values, input.fromFile ? fileKeyOf : undefined);
  if (dropped.length > 0) return { problem: dropped.map((one) => one.problem).join(". ") };
  warnIfPlaintext(input, CLIENT_SIDE, client);
  warnIfPlaintext(input, PEER_SIDE, values.urls("listen-peer-urls"));
  const clientTls = clientSide(input, rules.value, dataDir);
  if ("problem" in clientTls) return clientTls;
  const peerTls = peerSide(input, rules.value, dataDir);
  if ("problem" in peerTls) return peerTls;
  warnIfOnlyOutgoing(input, peerTls.value);
  return { value: { clientTls: clientTls.value, peerTls: peerTls.value } };
}

/**
 * Returns the restrictions that would have no effect, for clients and for peers. Reads no files.
 * @param nameOf returns a flag as the operator writes it.
 */
export function droppedRestrictions(
  values: FlagValues,
  nameOf?: (flag: string) => string,
): (DroppedRestriction & { readonly listenFlag: string })[] {
  return [CLIENT_SIDE, PEER_SIDE].flatMap((side) => {
    const use = {
      prefix: side.prefix,
      restrictions: restrictionsOf(values, side),
      listensWithTls: listensWithTls(values, side),
      checksOutgoing: side === PEER_SIDE && hasPeerFiles(values),
      isSelfSigned: isSelfSigned(values, side),
      hasCa: values.text(`${side.prefix}trusted-ca-file`) !== "",
    };
    const dropped = droppedRestriction(use, nameOf);
    return dropped === undefined ? [] : [{ ...dropped, listenFlag: side.listeners[0] }];
  });
}

type Side = {
  readonly prefix: "" | "peer-";
  readonly field: string;
  readonly scheme: string;
  /** etcd's directory for self-signed certificates. */
  readonly folder: string;
  /** The names of the flags with the listen and advertise URLs of this side (client or peer). */
  readonly urls: readonly string[];
  /** The names of the flags whose https URLs are served with this side's certificates. The main one is first. */
  readonly listeners: readonly [string, ...string[]];
};

const CLIENT_SIDE: Side = {
  prefix: "",
  field: "client-url",
  scheme: "http or unix",
  folder: "client",
  urls: ["listen-client-urls", "listen-client-http-urls", "advertise-client-urls"],
  listeners: ["listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"],
};
const PEER_SIDE: Side = {
  prefix: "peer-",
  field: "peer-url",
  scheme: "HTTP",
  folder: "peer",
  urls: ["listen-peer-urls", "initial-advertise-peer-urls"],
  listeners: ["listen-peer-urls"],
};

function clientSide(input: BuildInput, rules: TlsRules, dataDir: string): Parsed<TlsConfig | undefined> {
  const { values, readFile, findTlsFault } = input;
  const own = selfSignedSide(input, CLIENT_SIDE, rules, dataDir);
  if (!listensWithTls(values, CLIENT_SIDE)) return { value: undefined };
  return own === undefined
    ? loadTls(values, "", { ...rules, readFile, findTlsFault, needsPair: true })
    : { value: own };
}

/**
 * Returns the peer TLS settings. The certificate files are loaded even if this member has no https listener, because
 * the member may need them to dial https peers.
 */
function peerSide(input: BuildInput, rules: TlsRules, dataDir: string): Parsed<TlsConfig | undefined> {
  const { values, readFile, findTlsFault } = input;
  const own = selfSignedSide(input, PEER_SIDE, rules, dataDir);
  if (own !== undefined) return { value: own };
  const needsPair = listensWithTls(values, PEER_SIDE);
  if (!needsPair && !hasPeerFiles(values)) return { value: undefined };
  return loadTls(values, "peer-", { ...rules, readFile, findTlsFault, needsPair });
}

const PEER_FILES = [
  "peer-cert-file",
  "peer-key-file",
  "peer-client-cert-file",
  "peer-client-key-file",
  "peer-trusted-ca-file",
];

/** Returns the settings for a self-signed certificate, or undefined if a certificate is given or auto TLS is off. */
function selfSignedSide(input: BuildInput, side: Side, rules: TlsRules, dataDir: string): TlsConfig | undefined {
  const { values, notices } = input;
  const flag = `${side.prefix}auto-tls`;
  if (!values.isOn(flag)) return undefined;
  if (hasFiles(values, side)) {
    notices.push({ level: "warn", line: `ignoring ${side.folder} auto TLS since certs given`, fields: {} });
    return undefined;
  }
  const ca = `${side.prefix}trusted-ca-file`;
  if (!values.isDefault(ca)) {
    notices.push({ level: "warn", line: `--${ca} has no effect: --${flag} verifies no certificates`, fields: {} });
  }
  const hosts = side.urls.flatMap((name) => values.urls(name)).map(({ host }) => host);
  const names = [...new Set(hosts.filter((host) => host !== ""))];
  const folder = `${dataDir}/${OWN_CERTIFICATES}/${side.folder}`;
  return ownTls({ folder, names, validYears: values.number("self-signed-cert-validity") }, rules);
}

function hasFiles(values: FlagValues, { prefix }: Side): boolean {
  return values.text(`${prefix}cert-file`) !== "" || values.text(`${prefix}key-file`) !== "";
}

function hasPeerFiles(values: FlagValues): boolean {
  return PEER_FILES.some((flag) => values.text(flag) !== "");
}

function isSelfSigned(values: FlagValues, side: Side): boolean {
  return values.isOn(`${side.prefix}auto-tls`) && !hasFiles(values, side);
}

function listensWithTls(values: FlagValues, { listeners }: Side): boolean {
  return listeners.flatMap((flag) => values.urls(flag)).some(({ secure }) => secure);
}

function restrictionsOf(values: FlagValues, { prefix }: Side): string[] {
  return RESTRICTIONS[prefix].filter((flag) => termsOf(values.get(flag)).length > 0);
}

function validityProblem(values: FlagValues): string | undefined {
  const isNeeded = [CLIENT_SIDE, PEER_SIDE].some((side) => isSelfSigned(values, side));
  if (!isNeeded || values.number("self-signed-cert-validity") > 0) return undefined;
  return "--self-signed-cert-validity must be >0 (set to 0)";
}

function missingPair(values: FlagValues, client: readonly MemberUrl[]): string | undefined {
  if (values.text("cert-file") !== "" && values.text("key-file") !== "") return undefined;
  if (isSelfSigned(values, CLIENT_SIDE)) return undefined;
  const url = client.find(({ secure }) => secure);
  if (url !== undefined) {
    return `TLS key/cert (--cert-file, --key-file) must be provided for client url ${url.text} with HTTPS scheme`;
  }
  if (!values.urls("listen-metrics-urls").some(({ secure }) => secure)) return undefined;
  return "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";
}

/**
 * Checks that --cipher-suites includes a suite that HTTP/2 allows. gRPC clients need HTTP/2, which forbids most TLS 1.2
 * suites.
 */
function suitesProblem({ values, notices }: BuildInput, client: readonly MemberUrl[]): string | undefined {
  const useless = suitesWithoutHttp2(values);
  if (useless.length === 0 || !client.some(({ secure }) => secure)) return undefined;
  const suites = useless.join(", ");
  if (useless.length === values.texts("cipher-suites").length) {
    const needed = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 or TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    return `--cipher-suites has no suite that HTTP/2 can use: ${suites} (need at least one of ${needed})`;
  }
  notices.push({ level: "warn", line: "HTTP/2 cannot use some of the cipher suites", fields: { suites } });
  return undefined;
}

/** Warns about restrictions that apply only to the peers that this member dials, because it has no CA file. */
function warnIfOnlyOutgoing({ values, notices }: BuildInput, tls: TlsConfig | undefined): void {
  if (tls?.clientCertAuth) return;
  for (const flag of restrictionsOf(values, PEER_SIDE)) {
    const line = `--${flag} does not apply to incoming connections without --peer-trusted-ca-file`;
    notices.push({ level: "warn", line, fields: {} });
  }
}

/** Warns about TLS flags that a URL without TLS ignores. */
function warnIfPlaintext({ values, notices }: BuildInput, side: Side, urls: readonly MemberUrl[]): void {
  const { prefix, field, scheme } = side;
  const asksClients = values.isOn(`${prefix}client-cert-auth`);
  const warn = (what: string, url: string): void => {
    const fields: Notice["fields"] = { [field]: url };
    notices.push({ level: "warn", line: `scheme is ${scheme} while ${what}`, fields });
  };
  for (const { secure, text } of urls) {
    if (secure) continue;
    if (hasFiles(values, side)) warn("key and cert files are present; ignoring key and cert files", text);
    if (asksClients) warn(`--${prefix}client-cert-auth is enabled; ignoring client cert auth for this URL`, text);
  }
}
