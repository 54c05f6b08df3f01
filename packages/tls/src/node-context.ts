/**
 * The one place where certificates become contexts of node:tls, for both ends of a connection. Trust is what it is for Go's programs: a list
 * that is given counts alone, and an empty one means nobody; any certificate on it is an anchor, an intermediate authority or a single
 * certificate too; without a list the system's authorities count, not those that Node brings along.
 */
import { constants } from "node:crypto";
import { isIP } from "node:net";
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
  type TlsOptions,
} from "node:tls";
import { isNamed, parseSubjectAltName } from "./certificate-names.ts";
import type { CertificateRules } from "./node-certificate-rules.ts";
import type { HandshakeOptions } from "./node-handshake.ts";
import { readKeyPair } from "./node-key-pair.ts";
import { systemAuthorities } from "./node-system-cas.ts";
import { certificatesIn } from "./pem.ts";

/** Texts of PEM, as files hold them. */
export type Credentials = {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** Undefined: the system's authorities. */
  readonly ca?: string | undefined;
};

/** Says what counts now, and is asked at each handshake: the same object until something was renewed. */
export type CredentialSource = () => Credentials;

/**
 * How a port shakes hands: from the options of node:tls, or as it was made before. @param protocols what is spoken there.
 * @param source counts before the certificates among the options.
 */
export function handshakeOf(
  tls: TlsOptions | HandshakeOptions,
  protocols: readonly string[],
  source?: CredentialSource,
): HandshakeOptions {
  const ALPNProtocols = [...protocols];
  if ("context" in tls) return { ...tls, settings: { ...tls.settings, ALPNProtocols } };
  const asksClients = tls.requestCert === true && tls.rejectUnauthorized !== false;
  return { context: serverContexts(tls, asksClients, source), asksClients, settings: { ALPNProtocols, ...tls } };
}

/** One context as long as the source says the same: to make one takes longer than a handshake. */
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

/** For a server. `asksClients`: whoever connects has to show a certificate. */
function serverContext(options: SecureContextOptions, asksClients: boolean): SecureContext {
  if (!asksClients) return createContext(options, []);
  const { secureOptions = 0 } = options;
  // A session that is resumed would bring the verdict of its first handshake along: a certificate could outlive its end. So none is.
  const noTickets = { ...options, secureOptions: secureOptions | constants.SSL_OP_NO_TICKET };
  return createContext(noTickets, trusted(options));
}

/** For whoever connects to a server: whom to trust, and by which names to know it. @param rules what its certificate has to be besides. */
export function clientOptions(
  options: SecureContextOptions,
  rules?: CertificateRules,
): Required<Pick<ConnectionOptions, "secureContext" | "checkServerIdentity">> {
  const checkServerIdentity = (host: string, certificate: PeerCertificate): Error | undefined => {
    const fault = checkNames(host, certificate);
    if (fault !== undefined || rules === undefined) return fault;
    // Those above it come along, whatever the type says.
    const refusal = rules.refusalOf(certificate as DetailedPeerCertificate);
    return refusal === undefined ? undefined : new Error(refusal.why);
  };
  return { secureContext: createContext(options, trusted(options)), checkServerIdentity };
}

function createContext(options: SecureContextOptions, ca: string[]): SecureContext {
  const rules = { minVersion: "TLSv1.2", honorCipherOrder: true, allowPartialTrustChain: true } as const;
  return createSecureContext({ ...rules, ...options, ...pairOf(options), ca });
}

/** Texts as OpenSSL reads them. What cannot be used is left to it: it has the words for that. */
function pairOf({ cert, key }: SecureContextOptions): SecureContextOptions {
  if (typeof cert !== "string" || typeof key !== "string") return {};
  const pair = readKeyPair(cert, key);
  return "fault" in pair ? {} : pair;
}

function trusted({ ca }: SecureContextOptions): string[] {
  if (ca === undefined) return systemAuthorities();
  return certificatesIn([ca].flat().map(String).join("\n"));
}

/** A server is who its SubjectAltName says. The common name, which node:tls falls back on, is a text for people. */
function checkNames(host: string, certificate: PeerCertificate): Error | undefined {
  if (certificate.subjectaltname === undefined) {
    return new Error("x509: certificate relies on legacy Common Name field, use SANs instead");
  }
  // Go accepts a wildcard before a single label, such as *.etcd for the pods of a service; node:tls does not.
  if (isIP(host) === 0 && isNamed(parseSubjectAltName(certificate.subjectaltname), host)) return undefined;
  return checkServerIdentity(host, { ...certificate, subject: { ...certificate.subject, CN: "" } });
}
