/**
 * Checks that a trusted certificate is not revoked and has an allowed name. Both ends of a connection run these checks
 * in every handshake. An open connection is closed if its certificate is revoked later.
 */
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { Alert, type Refusal } from "./certificate-errors.ts";
import { commonNameOf, isNamed, parseSubjectAltName } from "./certificate-names.ts";
import { isRevoked, type RevokedSerials, serialOf } from "./revocation-list.ts";

export type CertificateRulesOptions = {
  /**
   * Returns the revoked serial numbers, and is called for each handshake. It must return the same object until the
   * revocation list is reloaded. Omit this option if there is no revocation list.
   */
  readonly revoked?: (() => RevokedSerials) | undefined;
  /** The allowed common names. Empty for any. */
  readonly commonNames?: readonly string[];
  /** The allowed hosts and addresses. Empty for any. */
  readonly hostnames?: readonly string[];
  /** Called for each open connection that is closed because its certificate has been revoked. */
  readonly onEnded?: (remoteAddress: string, why: string) => void;
  /** How often open connections are checked against the revocation list. */
  readonly lookEveryMs?: number;
};

/** A certificate, in the form needed to search a revocation list. */
type Issued = { readonly serial: string; readonly der: Uint8Array };

const RECHECK_MS = 1_000;

export class CertificateRules {
  readonly #options: CertificateRulesOptions;
  /** The open connections, with their certificate chains. The ports' connection limits bound this map. */
  readonly #open = new Map<TLSSocket, readonly Issued[]>();
  #timer: NodeJS.Timeout | undefined;
  /** The revocation list that the open connections were last checked against. */
  #checked: RevokedSerials | undefined;

  constructor(options: CertificateRulesOptions) {
    this.#options = options;
  }

  /** Why this certificate is rejected; undefined if it is accepted. */
  refusalOf(certificate: DetailedPeerCertificate): Refusal | undefined {
    const revoked = this.#revokedAmong(chainOf(certificate));
    if (revoked !== undefined) return revoked;
    if (this.#isAllowed(certificate)) return undefined;
    const { subject, subjectaltname = "no other name" } = certificate;
    const why = `client certificate authentication failed: none of its names is allowed (CN=${subject.CN}; ${subjectaltname})`;
    return { alert: Alert.BadCertificate, why };
  }

  /**
   * Closes an established connection if its certificate is revoked later.
   * @param certificate the certificate of the remote end.
   */
  watch(socket: TLSSocket, certificate: DetailedPeerCertificate): void {
    const { revoked, lookEveryMs = RECHECK_MS } = this.#options;
    if (revoked === undefined || socket.destroyed || this.#open.has(socket)) return;
    const chain = chainOf(certificate);
    this.#open.set(socket, chain);
    socket.once("close", () => this.#leave(socket));
    this.#timer ??= setInterval(() => this.#recheck(revoked()), lookEveryMs).unref();
    // The revocation list may have been reloaded since the handshake.
    this.#endIfRevoked(socket, chain);
  }

  #leave(socket: TLSSocket): void {
    this.#open.delete(socket);
    if (this.#open.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #recheck(revoked: RevokedSerials): void {
    if (revoked === this.#checked) return;
    this.#checked = revoked;
    for (const [socket, chain] of this.#open) this.#endIfRevoked(socket, chain);
  }

  #endIfRevoked(socket: TLSSocket, chain: readonly Issued[]): void {
    const refusal = this.#revokedAmong(chain);
    if (refusal === undefined) return;
    this.#options.onEnded?.(socket.remoteAddress ?? "", refusal.why);
    socket.destroy();
  }

  #revokedAmong(chain: readonly Issued[]): Refusal | undefined {
    const revoked = this.#options.revoked?.();
    const found = revoked && chain.find(({ serial, der }) => isRevoked(revoked, serial, der));
    if (found === undefined) return undefined;
    return { alert: Alert.CertificateRevoked, why: `transport: certificate serial ${found.serial} revoked` };
  }

  #isAllowed({ subject, subjectaltname }: DetailedPeerCertificate): boolean {
    const { commonNames = [], hostnames = [] } = this.#options;
    if (commonNames.length > 0) return commonNames.includes(commonNameOf(subject) ?? "");
    const names = parseSubjectAltName(subjectaltname);
    return hostnames.length === 0 || hostnames.some((name) => isNamed(names, name));
  }
}

/** Returns a certificate and its issuers, except the root CA. A root is revoked by removing it from the CA file. */
function chainOf(certificate: DetailedPeerCertificate): Issued[] {
  const chain = [certificate];
  let above: DetailedPeerCertificate | undefined = certificate.issuerCertificate;
  while (above !== undefined && above.issuerCertificate !== above) {
    chain.push(above);
    above = above.issuerCertificate;
  }
  return chain.map(({ serialNumber, raw }) => ({ serial: serialOf(serialNumber), der: raw }));
}
