/**
 * Which endpoint a new connection goes to: the active ones in turn, or as their DNS records weigh them. One that did not answer is left out until
 * it does again, unless there is no other: then it is better than nothing. No sockets here.
 */

export type Endpoint = {
  readonly host: string;
  readonly port: number;
  /** Of a DNS record: only the endpoints with the least are used, as long as one of them is active. */
  readonly priority: number;
  /** Of a DNS record: the share of the connections among those of one priority. 0: turn by turn. */
  readonly weight: number;
};

/** Where others have a weight, an endpoint without one gets this share of the connections, so that it is not forgotten. */
const WEIGHTLESS_SHARE = 0.01;

export class EndpointList {
  readonly #endpoints: readonly Endpoint[];
  readonly #random: () => number;
  /** In the order in which they failed. */
  readonly #inactive = new Set<Endpoint>();
  #turns = 0;

  /** @param random from 0 up to 1. */
  constructor(endpoints: readonly Endpoint[], random: () => number) {
    this.#endpoints = endpoints;
    this.#random = random;
  }

  /** Where to try next. @param tried what the same connection has tried in vain. */
  next(tried: ReadonlySet<Endpoint>): Endpoint | undefined {
    const active = this.#endpoints.filter((endpoint) => !this.#inactive.has(endpoint) && !tried.has(endpoint));
    return active.length > 0 ? this.#choose(active) : [...this.#inactive].find((endpoint) => !tried.has(endpoint));
  }

  isActive(endpoint: Endpoint): boolean {
    return !this.#inactive.has(endpoint);
  }

  /** It did not answer. */
  deactivate(endpoint: Endpoint): void {
    this.#inactive.delete(endpoint);
    this.#inactive.add(endpoint);
  }

  /** It answers again. */
  activate(endpoint: Endpoint): void {
    this.#inactive.delete(endpoint);
  }

  #choose(active: readonly Endpoint[]): Endpoint | undefined {
    const best = Math.min(...active.map(({ priority }) => priority));
    const peers = active.filter(({ priority }) => priority === best);
    const weighted = peers.filter(({ weight }) => weight > 0);
    const weightless = peers.filter(({ weight }) => weight === 0);
    if (weighted.length > 0 && (weightless.length === 0 || this.#random() >= WEIGHTLESS_SHARE)) {
      return this.#weigh(weighted);
    }
    return weightless[this.#turns++ % weightless.length];
  }

  #weigh(weighted: readonly Endpoint[]): Endpoint | undefined {
    let left = this.#random() * weighted.reduce((sum, { weight }) => sum + weight, 0);
    return weighted.find(({ weight }) => {
      left -= weight;
      return left < 0;
    });
  }
}

/** As it stands in the log. */
export function formatEndpoint({ host, port }: Pick<Endpoint, "host" | "port">): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
