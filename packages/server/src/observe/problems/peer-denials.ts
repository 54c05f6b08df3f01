/**
 * Tells which members this member refuses because of their certificates. A refused connection carries no member ID, and
 * anybody can open one, so a refusal counts against a member only if all of this holds:
 * - The peer CA has signed the certificate.
 * - The certificate names a host of the member's peer URLs, or the connection comes from there.
 * - The member has no stream from here. Otherwise the caller is somebody else, such as the machine that it replaced.
 */
import { parseMemberUrl } from "@quorate/base";
import { type Denial, isNamed } from "@quorate/tls";

export type PeerDenialsDeps = {
  readonly now: () => number;
  readonly peers: () => readonly { readonly id: bigint; readonly peerUrls: readonly string[] }[];
  readonly isDialledBy: (id: bigint) => boolean;
};

/** A refused member dials again at once, so a refusal that is not repeated within this time has ended. */
const FORGET_MS = 15_000;

export class PeerDenials {
  readonly #deps: PeerDenialsDeps;
  /** The last refusal of each member. Members that have left are dropped at the next refusal. */
  #last = new Map<bigint, { readonly cause: Denial["cause"]; readonly atMs: number } | undefined>();

  constructor(deps: PeerDenialsDeps) {
    this.#deps = deps;
  }

  add({ cause, remoteAddress, names }: Denial): void {
    const { now, peers, isDialledBy } = this.#deps;
    const caller = { ...names, addresses: [...names.addresses, remoteAddress] };
    const isCaller = (text: string): boolean => {
      const url = parseMemberUrl(text);
      return "value" in url && isNamed(caller, url.value.host);
    };
    const denied = { cause, atMs: now() };
    const undialled = peers().filter(({ id }) => !isDialledBy(id));
    this.#last = new Map(
      undialled.map(({ id, peerUrls }) => [id, peerUrls.some(isCaller) ? denied : this.#last.get(id)]),
    );
  }

  deniedFor(cause: Denial["cause"]): bigint[] {
    const { now, peers, isDialledBy } = this.#deps;
    return peers().flatMap(({ id }) => {
      const last = this.#last.get(id);
      return last?.cause === cause && now() - last.atMs < FORGET_MS && !isDialledBy(id) ? [id] : [];
    });
  }
}
