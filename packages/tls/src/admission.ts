/**
 * Who may stay at a port with a bound. Whoever has proven something stays; of those who have not, the oldest makes room for who comes next,
 * so that idle connections lock nobody out.
 */

/** A connection, as far as it matters here. */
type Guest = { destroy(): unknown };

export type AdmissionBounds = {
  /** Connections that may be open together. */
  readonly maxConnections: number;
  /** Those among them that have proven nothing yet. */
  readonly maxNewcomers: number;
};

export class Admission<G extends Guest> {
  readonly #bounds: AdmissionBounds;
  readonly #proven = new Set<G>();
  /** In the order in which they came. */
  readonly #newcomers = new Set<G>();

  constructor(bounds: AdmissionBounds) {
    this.#bounds = bounds;
  }

  get size(): number {
    return this.#newcomers.size + this.#proven.size;
  }

  /** Whether `enter` would succeed. */
  get hasRoom(): boolean {
    return this.#proven.size < this.#bounds.maxConnections;
  }

  /** Takes a connection in, and perhaps ends another. False where all others have proven themselves, and no room is left: it is ended. */
  enter(guest: G): boolean {
    const { maxConnections, maxNewcomers } = this.#bounds;
    while (this.#newcomers.size > 0 && (this.#newcomers.size >= maxNewcomers || this.#isFull(maxConnections))) {
      const [oldest] = this.#newcomers;
      if (oldest === undefined) break;
      this.leave(oldest);
      oldest.destroy();
    }
    if (this.#isFull(maxConnections)) {
      guest.destroy();
      return false;
    }
    this.#newcomers.add(guest);
    return true;
  }

  /** It stays from now on. */
  prove(guest: G): void {
    if (this.#newcomers.delete(guest)) this.#proven.add(guest);
  }

  leave(guest: G): void {
    if (!this.#newcomers.delete(guest)) this.#proven.delete(guest);
  }

  /** Ends all that have proven nothing. */
  endNewcomers(): void {
    for (const guest of this.#newcomers) guest.destroy();
  }

  #isFull(maxConnections: number): boolean {
    return this.size >= maxConnections;
  }
}
