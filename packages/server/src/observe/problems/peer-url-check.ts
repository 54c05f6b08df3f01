/**
 * Compares a member's configured peer URLs with those in the membership. A member with data ignores the flag, so after
 * a change of address the others keep dialling the old one. As at the first start, a host name equals its address.
 */
import { canonicalHost, parseMemberUrl } from "@quorate/base";
import type { StructuredLogger } from "@quorate/telemetry";

export type PeerUrlDeps = {
  /** The URLs of --initial-advertise-peer-urls, or none if that flag is not given. */
  readonly configured: readonly string[];
  /** Returns undefined until the member has applied its own addition. */
  readonly listed: () => readonly string[] | undefined;
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  readonly logger: Pick<StructuredLogger, "warn">;
};

export class PeerUrlCheck {
  readonly #deps: PeerUrlDeps;
  /** The result of the last check, and the membership's URLs at that time. */
  #last: { readonly listed: string; readonly differs: boolean } | undefined;
  #isChecking = false;

  constructor(deps: PeerUrlDeps) {
    this.#deps = deps;
  }

  get differs(): boolean {
    return this.#verdict === true;
  }

  /** The configured URLs, while they differ. Those of Unix sockets are paths, which a report must not contain. */
  get published(): string[] {
    const { configured } = this.#deps;
    return this.differs && configured.every((url) => url.startsWith("http")) ? [...configured] : [];
  }

  /** Whether the URLs differ. It is undefined if the current URLs of the membership have not been checked. */
  get #verdict(): boolean | undefined {
    return this.#last?.listed === this.#deps.listed()?.join() ? this.#last?.differs : undefined;
  }

  /** A difference is checked again each time, because it may come from a lookup that failed. */
  async check(): Promise<void> {
    const { configured, logger } = this.#deps;
    const listed = this.#deps.listed();
    if (listed === undefined || this.#isChecking || this.#verdict === false) return;
    this.#isChecking = true;
    const differs = await this.#isAnyMissingFrom(listed);
    this.#isChecking = false;
    if (differs && !this.differs)
      logger.warn("the cluster has other peer URLs for this member; see quorate member update", { configured, listed });
    this.#last = { listed: listed.join(), differs };
  }

  async #isAnyMissingFrom(listed: readonly string[]): Promise<boolean> {
    const unlisted = this.#deps.configured.filter((url) => !listed.includes(url));
    if (unlisted.length === 0) return false;
    const known = (await Promise.all(listed.map((url) => this.#placesOf(url)))).flat();
    const wanted = await Promise.all(unlisted.map((url) => this.#placesOf(url)));
    return wanted.some((places) => !places.some((place) => known.includes(place)));
  }

  /** Returns the spellings of a URL with its host, and with each address of that host. */
  async #placesOf(text: string): Promise<string[]> {
    const url = parseMemberUrl(text);
    if ("problem" in url || url.value.host === "") return [text];
    const { secure, host, port } = url.value;
    const addresses = await this.#deps.addressesOf(host).catch(() => []);
    return [host, ...addresses].map((address) => `${secure} ${canonicalHost(address)} ${port}`);
  }
}
