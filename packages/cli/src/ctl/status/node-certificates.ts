/** Reads the certificates that a TLS port presents, and the validity periods of those and of the user's own. */
import type { ConnectionOptions, DetailedPeerCertificate } from "node:tls";
import type { MemberUrl } from "@quorate/base";
import type { ObservedCertificate } from "@quorate/diagnosis";
import { CERTIFICATE_ONLY, clientOptions, lookup, validityOf } from "@quorate/tls";

export type Dialing = { readonly tls: ConnectionOptions; readonly timeoutMs: number };

export async function certificatesAt(
  url: MemberUrl,
  use: "server" | "peer",
  dialing: Dialing,
): Promise<ObservedCertificate[]> {
  return (await chainAt(url, use, dialing)).map((certificate, i) => observed(certificate, i === 0 ? use : "ca"));
}

/**
 * Returns the certificate chain of a port in DER, or an empty list if the port has no TLS or the handshake fails. The
 * chain is not verified, because expired certificates must be reported too. No application data is sent over this
 * unverified connection.
 */
export function chainAt(
  { host, port, socket: path, secure }: MemberUrl,
  use: "server" | "peer",
  { tls, timeoutMs }: Dialing,
): Promise<readonly Uint8Array[]> {
  if (!secure) return Promise.resolve([]);
  return new Promise((resolve) => {
    const address = path === undefined ? { host, port, lookup } : { path };
    const isName = path === undefined && !/^[\d.]*$|:/.test(host);
    const name = isName ? { servername: host } : {};
    const { connect } = process.getBuiltinModule("node:tls");
    // A peer port would reject a client's certificate, and log that. Members of etcd choose the second protocol.
    const protocols = use === "peer" ? { ALPNProtocols: [CERTIFICATE_ONLY, "http/1.1"] } : {};
    const socket = connect({ ...address, ...name, ...protocols, ...clientOptions(tls), rejectUnauthorized: false });
    let chain: readonly Uint8Array[] = [];
    const timer = setTimeout(() => finish(), timeoutMs);
    const finish = (): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(chain);
    };
    socket.on("error", finish).on("secureConnect", () => {
      chain = chainOf(socket.getPeerCertificate(true));
      // Close gracefully. With TLS 1.3 our last handshake message is still unsent, and the member would log a bad
      // certificate if it never arrived.
      socket.end(finish);
    });
  });
}

export function clientCertificateOf({ cert }: ConnectionOptions): ObservedCertificate | undefined {
  return typeof cert === "string" ? observed(cert, "client") : undefined;
}

function chainOf(leaf: DetailedPeerCertificate): Uint8Array[] {
  const chain = new Set<DetailedPeerCertificate>();
  // Stop at the first repeated certificate, because a root certificate is its own issuer.
  for (let link = leaf; link?.raw !== undefined && !chain.has(link); link = link.issuerCertificate) chain.add(link);
  return [...chain].map(({ raw }) => raw);
}

function observed(encoded: string | Uint8Array, use: ObservedCertificate["use"]): ObservedCertificate {
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  return { use, ...validityOf(new X509Certificate(encoded)) };
}
