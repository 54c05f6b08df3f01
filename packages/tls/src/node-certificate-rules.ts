/**
 * What one side asks of certificates beyond that their authority is trusted: that they are not revoked, and carry one of a few names. It is asked in every
 * handshake, at both ends, and goes on looking at open connections: a certificate that is revoked takes its own along.
 */
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { Alert, type Refusal } from "./certificate-errors.ts";
import { commonNameOf, isNamed, parseSubjectAltName } from "./certificate-names.ts";
import { isRevoked, type RevokedSerials, serialOf } from "./revocation-list.ts";

export type CertificateRulesOptions = {
  /** Asked at each handshake: the same set until the list was renewed. Undefined: nothing is revoked. */
  readonly revoked?: (() => RevokedSerials) | undefined;
  /** Common names, one of which a certificate has to have. Empty: any. */
  readonly commonNames?: readonly string[];
  /** Hosts and addresses, one of which it has to be for. Empty: any. */
  readonly hostnames?: readonly string[];
  /** Told of open connections that a new list has ended. */
  readonly onEnded?: (remoteAddress: string, why: string) => void;
  /** How often the list is looked at while connections are open. */
  readonly lookEveryMs?: number;
};

/** A certificate, as a revocation list is searched for it. */
type Issued = { readonly serial: string; readonly der: Uint8Array };

const LOOK_EVERY_MS = 1_000;

export class CertificateRules {
  readonly #options: CertificateRulesOptions;
  /** Open connections with their certificates. Ports bound how many there are. */
  readonly #open = new Map<TLSSocket, readonly Issued[]>();
  #timer: NodeJS.Timeout | undefined;
  /** The list that all open connections were compared with. */
  #looked: RevokedSerials | undefined;

  constructor(options: CertificateRulesOptions) {
    this.#options = options;
  }

  /** Why whoever shows this certificate is refused; undefined where it may stay. */
  refusalOf(certificate: DetailedPeerCertificate): Refusal | undefined {
    const revoked = this.#revokedAmong(chainOf(certificate));
    if (revoked !== undefined) return revoked;
    if (this.#isAllowed(certificate)) return undefined;
    const { subject, subjectaltname = "no other name" } = certificate;
    const why = `client certificate authentication failed: none of its names is allowed (CN=${subject.CN}; ${subjectaltname})`;
    return { alert: Alert.BadCertificate, why };
  }

  /** Looks after a connection that is up, from now on. @param certificate what the other end showed. */
  watch(socket: TLSSocket, certificate: DetailedPeerCertificate): void {
    const { revoked, lookEveryMs = LOOK_EVERY_MS } = this.#options;
    if (revoked === undefined || socket.destroyed || this.#open.has(socket)) return;
    const chain = chainOf(certificate);
    this.#open.set(socket, chain);
    socket.once("close", () => this.#leave(socket));
    this.#timer ??= setInterval(() => this.#look(revoked()), lookEveryMs).unref();
    // The list may have been renewed since the handshake.
    this.#endIfRevoked(socket, chain);
  }

  #leave(socket: TLSSocket): void {
    this.#open.delete(socket);
    if (this.#open.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #look(revoked: RevokedSerials): void {
    if (revoked === this.#looked) return;
    this.#looked = revoked;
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

/** A certificate and those that vouch for it, without the root: that is trusted because somebody put it on a list, and leaves by the same way. */
function chainOf(certificate: DetailedPeerCertificate): Issued[] {
  const chain = [certificate];
  let above: DetailedPeerCertificate | undefined = certificate.issuerCertificate;
  while (above !== undefined && above.issuerCertificate !== above) {
    chain.push(above);
    above = above.issuerCertificate;
  }
  return chain.map(({ serialNumber, raw }) => ({ serial: serialOf(serialNumber), der: raw }));
}
