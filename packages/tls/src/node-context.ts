/**
 * Builds all node:tls contexts, for both servers and clients. The rules of trust are the same as in Go:
 *
 * - If a CA list is given, only that list is trusted. An empty list trusts nobody.
 * - Every certificate in the list is a trust anchor, even an intermediate CA or a leaf.
 * - Without a list, the system's CAs are trusted. Node's bundled CAs are not used.
 */
import { constants } from "node:crypto";
import { isIP } from "node:net";
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type DetailedPeerCertificate,
  getCACertificates,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
  type TlsOptions,
} from "node:tls";
import { isNamed, parseSubjectAltName } from "./certificate-names.ts";
import type { CertificateRules } from "./node-certificate-rules.ts";
import { CERTIFICATE_ONLY, type HandshakeOptions } from "./node-handshake.ts";
import { readKeyPair } from "./node-key-pair.ts";
import { certificatesIn } from "./pem.ts";

/** The contents of PEM files. */
export type Credentials = {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** Undefined for the system's CAs. */
  readonly ca?: string | undefined;
};

/** Called for each handshake to get the current credentials. It returns the same object until they are reloaded. */
export type CredentialSource = () => Credentials;

/**
 * Converts node:tls options to a port's handshake options. Existing handshake options only get the new protocols.
 * @param protocols the protocols to offer through ALPN.
 * @param source overrides the certificates in the options.
 */
export function handshakeOf(
  tls: TlsOptions | HandshakeOptions,
  protocols: readonly string[],
  source?: CredentialSource,
): HandshakeOptions {
  const ALPNProtocols = protocols.length === 0 ? [] : [CERTIFICATE_ONLY, ...protocols];
  if ("context" in tls) return { ...tls, settings: { ...tls.settings, ALPNProtocols } };
  const asksClients = tls.requestCert === true && tls.rejectUnauthorized !== false;
  return { context: serverContexts(tls, asksClients, source), asksClients, settings: { ALPNProtocols, ...tls } };
}

/** Reuses the context while the credentials are unchanged: creating one takes longer than a handshake. */
function serverContexts(tls: TlsOptions, asksClients: boolean, source?: CredentialSource): () => SecureContext {
  let from = source?.();
  let context = serverContext({ ...tls, ...from }, asksClients);
  return () => {
    const now = source?.();
    if (now !== from) {
      context = serverContext({ ...tls, ...now }, asksClients);
      from = now;
    }
    return context;
  };
}

/** A server's context. With `asksClients`, clients must present a certificate. */
function serverContext(options: SecureContextOptions, asksClients: boolean): SecureContext {
  if (!asksClients) return createContext(options, []);
  const { secureOptions = 0 } = options;
  // Resumption is disabled: a resumed session skips verification, so a certificate could be used after it expires.
  const noTickets = { ...options, secureOptions: secureOptions | constants.SSL_OP_NO_TICKET };
  return createContext(noTickets, trusted(options));
}

/**
 * A client's TLS options: trusted CAs and name checks.
 * @param rules further checks of the server's certificate.
 */
export function clientOptions(
  options: SecureContextOptions,
  rules?: CertificateRules,
): Required<Pick<ConnectionOptions, "secureContext" | "checkServerIdentity">> {
  const checkServerIdentity = (host: string, certificate: PeerCertificate): Error | undefined => {
    const fault = checkNames(host, certificate);
    if (fault !== undefined || rules === undefined) return fault;
    // The issuer chain is included, although the type does not say so.
    const refusal = rules.refusalOf(certificate as DetailedPeerCertificate);
    return refusal === undefined ? undefined : new Error(refusal.why);
  };
  return { secureContext: createContext(options, trusted(options)), checkServerIdentity };
}

function createContext(options: SecureContextOptions, ca: string[]): SecureContext {
  const rules = { minVersion: "TLSv1.2", honorCipherOrder: true, allowPartialTrustChain: true } as const;
  return createSecureContext({ ...rules, ...options, ...pairOf(options), ca });
}

/** Normalizes the certificate and key. If they are invalid, returns {}, so OpenSSL gets and rejects the originals. */
function pairOf({ cert, key }: SecureContextOptions): SecureContextOptions {
  if (typeof cert !== "string" || typeof key !== "string") return {};
  const pair = readKeyPair(cert, key);
  return "fault" in pair ? {} : pair;
}

function trusted({ ca }: SecureContextOptions): string[] {
  if (ca === undefined) return getCACertificates("system");
  return certificatesIn([ca].flat().map(String).join("\n"));
}

/** Only the SubjectAltName identifies a server. node:tls would fall back on the common name, which is free text. */
function checkNames(host: string, certificate: PeerCertificate): Error | undefined {
  if (certificate.subjectaltname === undefined) {
    return new Error("x509: certificate relies on legacy Common Name field, use SANs instead");
  }
  // Go accepts a wildcard before a single label, such as *.etcd for the pods of a service; node:tls does not.
  if (isIP(host) === 0 && isNamed(parseSubjectAltName(certificate.subjectaltname), host)) return undefined;
  return checkServerIdentity(host, { ...certificate, subject: { ...certificate.subject, CN: "" } });
}
