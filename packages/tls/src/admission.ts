/**
 * Limits the connections of a port. A connection is "proven" once it has sent a request or a valid certificate, and is
 * then never evicted. At the limit, the oldest unproven connection is closed to admit a new connection, so that idle
 * connections cannot lock clients out.
 */

type Connection = { destroy(): unknown };

export type AdmissionBounds = {
  /** The limit on open connections. */
  readonly maxConnections: number;
  /** How many of the open connections may be unproven. */
  readonly maxNewcomers: number;
};

export class Admission<C extends Connection> {
  readonly #bounds: AdmissionBounds;
  readonly #proven = new Set<C>();
  /** The unproven connections, in order of arrival. */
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

  /**
   * Admits a connection, evicting an unproven connection if needed. If the port is full of proven connections, it
   * closes the new connection and returns false.
   */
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
