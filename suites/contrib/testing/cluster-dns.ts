/** Resolves the names of pods through a cache, which like CoreDNS's also remembers that a name does not exist. */

/** Kubernetes caches names for 30 s. The tests scale that, and the chart's wait for it, down to this. */
export const CACHE_SECONDS = 3;

type Addresses = ReadonlyMap<string, string>;

export class ClusterDns {
  cacheSeconds: number = CACHE_SECONDS;
  #pods: Addresses = new Map();
  #services: Addresses = new Map();
  readonly #cache = new Map<string, { readonly address: string | undefined; readonly expiresMs: number }>();

  /**
   * Each change comes at the worst time, just after the old response was cached. Services are not cached, because a
   * real one keeps its address, and here it has that of a ready pod.
   */
  publish(pods: Addresses, services: Addresses): void {
    for (const name of new Set([...this.#pods.keys(), ...pods.keys()])) {
      const address = this.#pods.get(name);
      if (address !== pods.get(name) && this.addressOf(name) === address)
        this.#cache.set(name, { address, expiresMs: performance.now() + this.cacheSeconds * 1_000 });
    }
    this.#pods = pods;
    this.#services = services;
  }

  addressOf(name: string): string | undefined {
    const cached = this.#cache.get(name);
    if (cached !== undefined && performance.now() < cached.expiresMs) return cached.address;
    return this.#pods.get(name) ?? this.#services.get(name);
  }

  flush(): void {
    this.#cache.clear();
  }

  /** Says whether the name of every pod leads to that pod. */
  get isCurrent(): boolean {
    return [...this.#pods].every(([name, address]) => this.addressOf(name) === address);
  }
}
