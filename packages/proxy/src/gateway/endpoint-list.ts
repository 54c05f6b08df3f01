/**
 * Picks the endpoint for a new connection. The reachable endpoints take turns, unless SRV records give them priorities
 * and weights. An endpoint that has failed is used only as a last resort until it recovers. This file does no I/O.
 */

export type Endpoint = {
  readonly host: string;
  readonly port: number;
  /** The SRV priority. Only the active endpoints with the lowest value are used. */
  readonly priority: number;
  /** The SRV weight, which sets the share of connections within a priority. Endpoints with weight 0 take turns. */
  readonly weight: number;
};

/** If other endpoints have weights, the endpoints with weight 0 together still get this share of the connections. */
const WEIGHTLESS_SHARE = 0.01;

export class EndpointList {
  readonly #endpoints: readonly Endpoint[];
  readonly #random: () => number;
  /** The unreachable endpoints, in the order in which they failed. */
  readonly #inactive = new Set<Endpoint>();
  #turns = 0;

  /** `random` returns a number in [0, 1). */
  constructor(endpoints: readonly Endpoint[], random: () => number) {
    this.#endpoints = endpoints;
    this.#random = random;
  }

  /** Returns the next endpoint to try. `tried` holds the endpoints that have already failed for this connection. */
  next(tried: ReadonlySet<Endpoint>): Endpoint | undefined {
    const active = this.#endpoints.filter((endpoint) => !this.#inactive.has(endpoint) && !tried.has(endpoint));
    return active.length > 0 ? this.#choose(active) : [...this.#inactive].find((endpoint) => !tried.has(endpoint));
  }

  isActive(endpoint: Endpoint): boolean {
    return !this.#inactive.has(endpoint);
  }

  /** Marks an endpoint as unreachable. */
  deactivate(endpoint: Endpoint): void {
    this.#inactive.delete(endpoint);
    this.#inactive.add(endpoint);
  }

  /** Marks an endpoint as reachable again. */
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

/** host:port, with brackets around an IPv6 address. */
export function formatEndpoint({ host, port }: Pick<Endpoint, "host" | "port">): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
