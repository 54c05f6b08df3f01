/**
 * Loads the TLS flags for either client or peer connections. It reads the PEM files, and converts Go's names for TLS
 * versions and cipher suites to the names that node:tls uses.
 */
import { messageOf } from "@quorate/base";
import { type Parsed, quote } from "./go-values.ts";

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** The PEM contents of the TLS files for either client or peer connections. */
export type TlsTexts = {
  /** If `cert` and `key` are undefined, peers are dialed without a certificate. */
  readonly cert: string | undefined;
  readonly key: string | undefined;
  /** The trusted CAs. If this is undefined, the system's CAs are used. */
  readonly ca: string | undefined;
  /** The certificate and key for outgoing connections. If both are undefined, `cert` and `key` are used. */
  readonly clientCert: string | undefined;
  readonly clientKey: string | undefined;
  /** The certificate revocation list, if there is one. */
  readonly crl: string | undefined;
};

/** The subdirectory of a data directory that holds self-signed certificates. */
export const OWN_CERTIFICATES = "fixtures";

/** A self-signed certificate, stored where etcd stores it. */
export type OwnCertificate = {
  readonly folder: string;
  /** The host names and IP addresses that the certificate is valid for. */
  readonly names: readonly string[];
  readonly validYears: number;
};

export type TlsConfig = TlsTexts & {
  /** The paths of the files, for reloading; "" if not set. */
  readonly files: Readonly<Record<keyof TlsTexts, string>>;
  /**
   * A self-signed certificate to use instead of the files. If it is set, the other side's certificate is not verified,
   * because the other side is expected to be self-signed too.
   */
  readonly own: OwnCertificate | undefined;
  /** Requires a certificate signed by the CA. As in etcd, setting a CA implies this. It is never set without one. */
  readonly clientCertAuth: boolean;
  /** The other side's certificate must match these common names and host names. An empty list allows any name. */
  readonly allowedNames: readonly string[];
  readonly allowedHostnames: readonly string[];
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion | undefined;
  /** The option `ciphers` of node:tls: OpenSSL's names, joined by ":". If it is undefined, Node's defaults apply. */
  readonly ciphers: string | undefined;
};

/** Reads a whole file as latin1, which also preserves binary formats such as DER. Throws if the read fails. */
export type ReadFile = (path: string) => string;

/**
 * An error in one of the TLS files. `what` is a phrase to print after the file name, such as "holds no certificate".
 */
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

/**
 * Maps Go's names of cipher suites to OpenSSL's. The TLS 1.3 suites are always offered. Insecure suites (RC4, 3DES, and
 * CBC with SHA-256) are not supported.
 */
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

/** Gives access to the TLS flags. Callers always use a member's flag names, even in a program with other names. */
export type TlsFlags = {
  readonly text: (name: string) => string;
  readonly texts: (name: string) => readonly string[];
  /** Translates a member's flag name to the name that the running program uses, for error messages. */
  readonly nameOf?: (name: string) => string;
};

/** The suites that RFC 9113 allows for HTTP/2: ephemeral key exchange and an AEAD cipher. */
const HTTP2_SUITE = /^TLS_AES|^TLS_CHACHA20|^TLS_ECDHE_.*(?:GCM|CHACHA20)/;

/** Returns the configured cipher suites that HTTP/2 forbids. A client that negotiated one would then be rejected. */
export function suitesWithoutHttp2(values: TlsFlags): string[] {
  return values.texts("cipher-suites").filter((suite) => !HTTP2_SUITE.test(suite));
}

export type TlsRules = Pick<TlsConfig, "minVersion" | "maxVersion" | "ciphers">;

/** Parses the TLS versions and cipher suites, which apply to both client and peer connections. */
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

/** Reads and validates the TLS files. `prefix` is "" for client connections, and "peer-" for peer connections. */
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
  const clientCertAuth = found.ca !== undefined;
  const side = prefix || "client-";
  const allowed = {
    allowedNames: values.texts(`${side}cert-allowed-cn`),
    allowedHostnames: values.texts(`${side}cert-allowed-hostname`),
  };
  return { value: { ...found, ...allowed, files, own: undefined, clientCertAuth, minVersion, maxVersion, ciphers } };
}

/** Returns the TLS settings for using a self-signed certificate. */
export function ownTls(own: OwnCertificate, rules: TlsRules): TlsConfig {
  const { minVersion, maxVersion, ciphers } = rules;
  const files = { cert: "", key: "", ca: "", clientCert: "", clientKey: "", crl: "" };
  const verifying = { clientCertAuth: false, allowedNames: [], allowedHostnames: [] };
  return { ...NO_TEXTS, ...verifying, files, own, minVersion, maxVersion, ciphers };
}

/** The flag that names each file, without the prefix "peer-". */
const FLAGS: Readonly<Record<keyof TlsTexts, string>> = {
  cert: "cert-file",
  key: "key-file",
  clientCert: "client-cert-file",
  clientKey: "client-key-file",
  ca: "trusted-ca-file",
  crl: "crl-file",
};

/** Returns the flag that names a file. The CRL for clients is irregular: its flag is --client-crl-file. */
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
