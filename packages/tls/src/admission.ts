/**
 * Limits the connections of a port. A connection is "proven" once it has sent a request or a valid certificate, and is
 * then never evicted. At the limit, the oldest unproven connection is closed to admit a new connection, so that idle
 * connections cannot lock clients out.
 */

type Connection = { destroy(): unknown };

export type AdmissionBounds = {
  /** The limit on open connections. */
  readonly maxConnections: number;
  /** The limit on open connections that have not yet sent a request or a valid certificate. */
  readonly maxNewcomers: number;
};

export class Admission<C extends Connection> {
  readonly #bounds: AdmissionBounds;
  readonly #proven = new Set<C>();
  /** The connections that have not yet sent a request or a valid certificate, oldest first. */
  readonly #newcomers = new Set<C>();

  constructor(bounds: AdmissionBounds) {
    this.#bounds = bounds;
  }

  get size(): number {
    return this.#newcomers.size + this.#proven.size;
  }

  /** Whether the limit on open connections is reached, so that `enter` would close one. */
  get isFull(): boolean {
    return this.size >= this.#bounds.maxConnections;
  }

  /** Whether `enter` would succeed. */
  get hasCapacity(): boolean {
    return this.#proven.size < this.#bounds.maxConnections;
  }

  /**
   * Admits a connection. If a limit is reached, the oldest unproven connection is closed first. If all connections are
   * proven, the new connection is closed instead, and the result is false.
   */
  enter(connection: C): boolean {
    const { maxNewcomers } = this.#bounds;
    while (this.#newcomers.size > 0 && (this.#newcomers.size >= maxNewcomers || this.isFull)) {
      const [oldest] = this.#newcomers;
      if (oldest === undefined) break;
      this.leave(oldest);
      oldest.destroy();
    }
    if (this.isFull) {
      connection.destroy();
      return false;
    }
    this.#newcomers.add(connection);
    return true;
  }

  /** Records that a connection has sent a request or a valid certificate, which protects it from eviction. */
  prove(connection: C): void {
    if (this.#newcomers.delete(connection)) this.#proven.add(connection);
  }

  leave(connection: C): void {
    if (!this.#newcomers.delete(connection)) this.#proven.delete(connection);
  }

  /** Closes the connections that have not yet sent a request or a valid certificate. */
  closeUnproven(): void {
    for (const connection of this.#newcomers) connection.destroy();
  }
}
