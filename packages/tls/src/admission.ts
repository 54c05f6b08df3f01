/**
 * Bounds the connections of a port. Proven connections, which have sent a request or a valid certificate, are kept. The
 * oldest unproven one is closed for a new one, so that idle connections lock nobody out.
 */

type Connection = { destroy(): unknown };

export type AdmissionBounds = {
  /** The limit on open connections. */
  readonly maxConnections: number;
  /** The limit on unproven connections among them. */
  readonly maxNewcomers: number;
};

export class Admission<C extends Connection> {
  readonly #bounds: AdmissionBounds;
  readonly #proven = new Set<C>();
  /** In order of arrival. */
  readonly #newcomers = new Set<C>();

  constructor(bounds: AdmissionBounds) {
    this.#bounds = bounds;
  }

  get size(): number {
    return this.#newcomers.size + this.#proven.size;
  }

  /** Whether `enter` would succeed. */
  get hasCapacity(): boolean {
    return this.#proven.size < this.#bounds.maxConnections;
  }

  /** Admits a connection, evicting an unproven one if needed. If all are proven, closes it and returns false. */
  enter(connection: C): boolean {
    const { maxConnections, maxNewcomers } = this.#bounds;
    while (this.#newcomers.size > 0 && (this.#newcomers.size >= maxNewcomers || this.#isFull(maxConnections))) {
      const [oldest] = this.#newcomers;
      if (oldest === undefined) break;
      this.leave(oldest);
      oldest.destroy();
    }
    if (this.#isFull(maxConnections)) {
      connection.destroy();
      return false;
    }
    this.#newcomers.add(connection);
    return true;
  }

  /** Exempts a connection from eviction. */
  prove(connection: C): void {
    if (this.#newcomers.delete(connection)) this.#proven.add(connection);
  }

  leave(connection: C): void {
    if (!this.#newcomers.delete(connection)) this.#proven.delete(connection);
  }

  /** Closes all unproven connections. */
  closeUnproven(): void {
    for (const connection of this.#newcomers) connection.destroy();
  }

  #isFull(maxConnections: number): boolean {
    return this.size >= maxConnections;
  }
}
