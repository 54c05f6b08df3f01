/**
 * Loads the TLS flags of one side, clients or peers: reads the PEM files, and converts Go's names of versions and
 * cipher suites to those of node:tls.
 */
import { messageOf } from "@quorate/base";
import { type Parsed, quote } from "./go-values.ts";

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** The contents of one side's files, in PEM. */
export type TlsTexts = {
  /** If both are undefined, peers are dialed without a certificate. */
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** Undefined: the system's CAs. */
  readonly ca: string | undefined;
  /** For outgoing connections. If both are undefined, `cert` and `key` are used. */
  readonly clientCert: string | undefined;
  readonly clientKey: string | undefined;
  /** Revoked certificates. Undefined: none. */
  readonly crl: string | undefined;
};

/** The subdirectory of a data directory that holds self-signed certificates. */
export const OWN_CERTIFICATES = "fixtures";

/** A self-signed certificate, stored where etcd stores it. */
export type OwnCertificate = {
  readonly folder: string;
  /** Its host names and IP addresses. */
  readonly names: readonly string[];
  readonly validYears: number;
};

export type TlsConfig = TlsTexts & {
  /** The paths of the files, for reloading; "" if not set. */
  readonly files: Readonly<Record<keyof TlsTexts, string>>;
  /** Replaces the files. No certificate is verified then, because the other side could not verify this one. */
  readonly own: OwnCertificate | undefined;
  /** Requires a certificate signed by the CA. As in etcd, setting a CA implies this. */
  readonly clientCertAuth: boolean;
  /** A certificate must have one of these common names, or one of these hosts. If both are empty, any is allowed. */
  readonly allowedNames: readonly string[];
  readonly allowedHostnames: readonly string[];
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion | undefined;
  /** OpenSSL's names, joined by ":", for `ciphers` of node:tls. Undefined: Node's own choice. */
  readonly ciphers: string | undefined;
};

/** Reads a whole file as latin1, which also preserves binary formats such as DER, or throws. */
export type ReadFile = (path: string) => string;

/** An error in one of the files; `what` is worded to follow the file name. */
export type TlsFault = { readonly in: keyof TlsTexts; readonly what: string };

export type TlsHost = {
  readonly readFile: ReadFile;
  /** Validates certificates and keys. If absent, they are not validated. */
  readonly findTlsFault?: ((texts: TlsTexts) => TlsFault | undefined) | undefined;
};

const VERSIONS: ReadonlyMap<string, TlsVersion> = new Map([
  ["TLS1.2", "TLSv1.2"],
  ["TLS1.3", "TLSv1.3"],
]);

/** Go's suite names. TLS 1.3 suites are always offered; insecure ones (RC4, 3DES, CBC with SHA-256) never. */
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

/** The TLS flags, by the names that a member uses. */
export type TlsFlags = {
  readonly text: (name: string) => string;
  readonly texts: (name: string) => readonly string[];
  readonly isOn: (name: string) => boolean;
  /** The name of a flag in another program, for error messages. */
  readonly nameOf?: (name: string) => string;
};

/** The suites that RFC 9113 allows for HTTP/2: ephemeral key exchange and an AEAD cipher. */
const HTTP2_SUITE = /^TLS_AES|^TLS_CHACHA20|^TLS_ECDHE_.*(?:GCM|CHACHA20)/;

/** The configured suites that a client could negotiate, but HTTP/2 would then reject. */
export function suitesWithoutHttp2(values: TlsFlags): string[] {
  return values.texts("cipher-suites").filter((suite) => !HTTP2_SUITE.test(suite));
}

export type TlsRules = Pick<TlsConfig, "minVersion" | "maxVersion" | "ciphers">;

/** Versions and cipher suites, which apply to both sides. */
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

/** Loads a side that uses TLS. `prefix` is "" for clients and "peer-" for peers. */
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

/** The settings of a side with a self-signed certificate. */
export function ownTls(own: OwnCertificate, rules: TlsRules): TlsConfig {
  const { minVersion, maxVersion, ciphers } = rules;
  const files = { cert: "", key: "", ca: "", clientCert: "", clientKey: "", crl: "" };
  const verifying = { clientCertAuth: false, allowedNames: [], allowedHostnames: [] };
  return { ...NO_TEXTS, ...verifying, files, own, minVersion, maxVersion, ciphers };
}

/** The flag of each file, without the side's prefix. */
const FLAGS: Readonly<Record<keyof TlsTexts, string>> = {
  cert: "cert-file",
  key: "key-file",
  clientCert: "client-cert-file",
  clientKey: "client-key-file",
  ca: "trusted-ca-file",
  crl: "crl-file",
};

/** On the client side only the CRL flag has a "client-" prefix. */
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
