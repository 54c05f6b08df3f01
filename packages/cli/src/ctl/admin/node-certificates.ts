/** Reads the validity of certificates: of those that a TLS port presents, and of the user's own. */
import type { ConnectionOptions, DetailedPeerCertificate } from "node:tls";
import type { MemberUrl } from "@quorate/base";
import type { ObservedCertificate } from "@quorate/client";
import { clientOptions, lookup, validityOf } from "@quorate/tls";

export type Dialing = { readonly tls: ConnectionOptions; readonly timeoutMs: number };

/**
 * The port's certificate and its issuers; none without TLS or a handshake. It accepts any certificate, because an
 * expired one must be seen too, and so it sends no data.
 */
export function certificatesAt(
  { host, port, socket: path, secure }: MemberUrl,
  use: "server" | "peer",
  { tls, timeoutMs }: Dialing,
): Promise<ObservedCertificate[]> {
  if (!secure) return Promise.resolve([]);
  return new Promise((resolve) => {
    const address = path === undefined ? { host, port, lookup } : { path };
    const isName = path === undefined && !/^[\d.]*$|:/.test(host);
    const name = isName ? { servername: host } : {};
    const { connect } = process.getBuiltinModule("node:tls");
    const socket = connect({ ...address, ...name, ...clientOptions(tls), rejectUnauthorized: false });
    let chain: readonly Uint8Array[] = [];
    const timer = setTimeout(() => finish(), timeoutMs);
    const finish = (): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(chain.map((certificate, i) => observed(certificate, i === 0 ? use : "ca")));
    };
    socket.on("error", finish).on("secureConnect", () => {
      chain = chainOf(socket.getPeerCertificate(true));
      // With TLS 1.3 the handshake's last message is still unsent, and without it the member logs a bad certificate.
      socket.end(finish);
    });
  });
}

export function clientCertificateOf({ cert }: ConnectionOptions): ObservedCertificate | undefined {
  return typeof cert === "string" ? observed(cert, "client") : undefined;
}

function chainOf(leaf: DetailedPeerCertificate): Uint8Array[] {
  const chain = new Set<DetailedPeerCertificate>();
  // A root is its own issuer.
  for (let link = leaf; link?.raw !== undefined && !chain.has(link); link = link.issuerCertificate) chain.add(link);
  return [...chain].map(({ raw }) => raw);
}

function observed(encoded: string | Uint8Array, use: ObservedCertificate["use"]): ObservedCertificate {
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  return { use, ...validityOf(new X509Certificate(encoded)) };
}
