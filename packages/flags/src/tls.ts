/** The TLS flags of one side, clients or peers: files to PEM texts, and Go's names of versions and suites to those of node:tls. */
import { messageOf } from "@quorate/base";
import { type Parsed, quote } from "./go-values.ts";

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** What the files of one side hold, in PEM. */
export type TlsTexts = {
  /** Undefined, both: peers are dialled without a certificate of one's own. */
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** Undefined: the system's authorities. */
  readonly ca: string | undefined;
  /** For connections that the member begins itself. Undefined, both: the pair above. */
  readonly clientCert: string | undefined;
  readonly clientKey: string | undefined;
  /** Revoked certificates. Undefined: none. */
  readonly crl: string | undefined;
};

/** Where in a data directory certificates are that the member made itself. */
export const OWN_CERTIFICATES = "fixtures";

/** A certificate that the member makes itself, in etcd's place for it. */
export type OwnCertificate = {
  readonly folder: string;
  /** Host names and IP addresses that it is for. */
  readonly names: readonly string[];
  readonly validYears: number;
};

export type TlsConfig = TlsTexts & {
  /** Where the texts come from, and may be renewed; "" where nothing was given. */
  readonly files: Readonly<Record<keyof TlsTexts, string>>;
  /** In the place of files. Whoever has one verifies nobody, since nobody could verify it. */
  readonly own: OwnCertificate | undefined;
  /** Refuse whoever has no certificate of this authority. As with etcd a CA alone asks for that too. */
  readonly clientCertAuth: boolean;
  /** One of these common names, or of these hosts and addresses, a certificate has to carry. Empty, both: any. */
  readonly allowedNames: readonly string[];
  readonly allowedHostnames: readonly string[];
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion | undefined;
  /** OpenSSL's names, joined by ":", for `ciphers` of node:tls. Undefined: Node's own choice. */
  readonly ciphers: string | undefined;
};

/** Reads a whole file, a character for each byte (latin1): PEM is text, other forms are not. Throws with a reason. */
export type ReadFile = (path: string) => string;

/** What is wrong with which file, in words that follow its name. */
export type TlsFault = { readonly in: keyof TlsTexts; readonly what: string };

export type TlsHost = {
  readonly readFile: ReadFile;
  /** Reads certificates and keys as TLS would; without it they are taken as they are. */
  readonly findTlsFault?: ((texts: TlsTexts) => TlsFault | undefined) | undefined;
};

const VERSIONS: ReadonlyMap<string, TlsVersion> = new Map([
  ["TLS1.2", "TLSv1.2"],
  ["TLS1.3", "TLSv1.3"],
]);

/** Go's names of suites. Those of TLS 1.3 are always offered. What Go calls insecure (RC4, 3DES, CBC with SHA-256) is not taken. */
const SUITES: ReadonlyMap<string, string> = new Map([
  ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"],
  ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"],
  ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"],
  ["TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"],
  ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "ECDHE-RSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "ECDHE-ECDSA-CHACHA20-POLY1305"],
  ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"],
  ["TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"],
  ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"],
  ["TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"],
  ["TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256"],
  ["TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384"],
  ["TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA"],
  ["TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"],
  ["TLS_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"],
  ["TLS_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384"],
  ["TLS_CHACHA20_POLY1305_SHA256", "TLS_CHACHA20_POLY1305_SHA256"],
]);

/** The flags of TLS, by the names that a member has for them. */
export type TlsFlags = {
  readonly text: (name: string) => string;
  readonly texts: (name: string) => readonly string[];
  readonly isOn: (name: string) => boolean;
  /** What another program calls a flag; without it the name is the member's. */
  readonly nameOf?: (name: string) => string;
};

/** What RFC 9113 leaves of TLS 1.2's suites for HTTP/2: an ephemeral key, and a cipher that authenticates. */
const HTTP2_SUITE = /^TLS_AES|^TLS_CHACHA20|^TLS_ECDHE_.*(?:GCM|CHACHA20)/;

/** Suites that clients could agree on, only to be refused by HTTP/2. */
export function suitesWithoutHttp2(values: TlsFlags): string[] {
  return values.texts("cipher-suites").filter((suite) => !HTTP2_SUITE.test(suite));
}

export type TlsRules = Pick<TlsConfig, "minVersion" | "maxVersion" | "ciphers">;

/** Versions and suites, which hold for both sides. */
export function tlsRules(values: TlsFlags): Parsed<TlsRules> {
  const minText = values.text("tls-min-version");
  const maxText = values.text("tls-max-version");
  for (const text of [minText, maxText]) {
    if (text !== "" && !VERSIONS.has(text)) {
      return { problem: `unexpected TLS version ${quote(text)} (must be one of: TLS1.2, TLS1.3)` };
    }
  }
  const minVersion = VERSIONS.get(minText) ?? "TLSv1.2";
  const maxVersion = VERSIONS.get(maxText);
  if (maxVersion !== undefined && minVersion > maxVersion) {
    return { problem: `min version (${minText}) is greater than max version (${maxText})` };
  }
  const suites = values.texts("cipher-suites");
  if (suites.length > 0 && minVersion === "TLSv1.3") {
    return { problem: "cipher suites cannot be configured when only TLS1.3 is enabled" };
  }
  const names: string[] = [];
  for (const suite of suites) {
    const name = SUITES.get(suite);
    if (name === undefined) return { problem: `unexpected TLS cipher suite ${quote(suite)}` };
    names.push(name);
  }
  return { value: { minVersion, maxVersion, ciphers: names.length === 0 ? undefined : names.join(":") } };
}

/** One side: `prefix` is "" for clients and "peer-" for peers. Only called where there is something to protect, or somebody to trust. */
export function loadTls(
  values: TlsFlags,
  prefix: "" | "peer-",
  host: TlsRules & TlsHost & { readonly needsPair: boolean },
): Parsed<TlsConfig> {
  const fileOf = (name: keyof TlsTexts): string => values.text(flagOf(prefix, name));
  const nameOf = (name: keyof TlsTexts): string => values.nameOf?.(flagOf(prefix, name)) ?? flagOf(prefix, name);
  const files = {
    cert: fileOf("cert"),
    key: fileOf("key"),
    ca: fileOf("ca"),
    clientCert: fileOf("clientCert"),
    clientKey: fileOf("clientKey"),
    crl: fileOf("crl"),
  };
  const { cert, key, clientCert, clientKey } = files;
  if ((cert === "" || key === "") && (host.needsPair || cert !== key)) {
    return { problem: `KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]` };
  }
  if ((clientCert === "") !== (clientKey === "")) {
    const given = `[key: ${clientKey}, cert: ${clientCert}]`;
    return { problem: `ClientKeyFile and ClientCertFile must both be present or both absent${given}` };
  }
  const texts: Partial<Record<keyof TlsTexts, string>> = {};
  for (const name of NAMES) {
    if (files[name] === "") continue;
    try {
      texts[name] = host.readFile(files[name]);
    } catch (error) {
      return { problem: `--${nameOf(name)} cannot be read: ${messageOf(error)}` };
    }
  }
  const found = { ...NO_TEXTS, ...texts };
  const fault = host.findTlsFault?.(found);
  if (fault !== undefined) {
    return { problem: `--${nameOf(fault.in)}: ${files[fault.in]} ${fault.what}` };
  }
  const { minVersion, maxVersion, ciphers } = host;
  const clientCertAuth = values.isOn(`${prefix}client-cert-auth`) || found.ca !== undefined;
  const allowed = {
    allowedNames: prefix === "" ? [] : values.texts("peer-cert-allowed-cn"),
    allowedHostnames: values.texts(prefix === "" ? "client-cert-allowed-hostname" : "peer-cert-allowed-hostname"),
  };
  return { value: { ...found, ...allowed, files, own: undefined, clientCertAuth, minVersion, maxVersion, ciphers } };
}

/** One side whose certificate the member makes itself. */
export function ownTls(own: OwnCertificate, rules: TlsRules): TlsConfig {
  const { minVersion, maxVersion, ciphers } = rules;
  const files = { cert: "", key: "", ca: "", clientCert: "", clientKey: "", crl: "" };
  const verifying = { clientCertAuth: false, allowedNames: [], allowedHostnames: [] };
  return { ...NO_TEXTS, ...verifying, files, own, minVersion, maxVersion, ciphers };
}

/** Flags by what their files hold, without the prefix of the side, in the order in which they are looked at. */
const FLAGS: Readonly<Record<keyof TlsTexts, string>> = {
  cert: "cert-file",
  key: "key-file",
  clientCert: "client-cert-file",
  clientKey: "client-key-file",
  ca: "trusted-ca-file",
  crl: "crl-file",
};

/** Only the list of revoked clients has "client-" in its name. */
function flagOf(prefix: "" | "peer-", name: keyof TlsTexts): string {
  return name === "crl" && prefix === "" ? "client-crl-file" : `${prefix}${FLAGS[name]}`;
}

const NAMES = ["cert", "key", "clientCert", "clientKey", "ca", "crl"] as const;
export const NO_TEXTS: TlsTexts = {
  cert: undefined,
  key: undefined,
  ca: undefined,
  clientCert: undefined,
  clientKey: undefined,
  crl: undefined,
};
