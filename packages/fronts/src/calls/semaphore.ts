/** A weighted FIFO semaphore. A permit that exceeds the whole capacity is granted once no other permit is held. */

export type Permit = { readonly weight: number; isGranted: boolean; readonly onGranted: () => void };

export class Semaphore {
  readonly #capacity: number;
  readonly #waiting = new Set<Permit>();
  #held = 0;
  #isGranting = false;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * @param onGranted is called only if the permit is not granted at once.
   */
  acquire(weight: number, onGranted: () => void): Permit {
    const permit: Permit = { weight, isGranted: false, onGranted };
    if (this.hasWaiters || !this.#grant(permit)) this.#waiting.add(permit);
    return permit;
  }

  /** Gives a permit back, or stops waiting for it. */
  release(permit: Permit): void {
    this.#waiting.delete(permit);
    if (permit.isGranted) this.#held -= permit.weight;
    permit.isGranted = false;
    // An `onGranted` callback may call `release` again. The nested call stops here, and the running loop continues.
    if (this.#isGranting) return;
    this.#isGranting = true;
    for (const next of this.#waiting) {
      if (!this.#grant(next)) break;
      this.#waiting.delete(next);
      next.onGranted();
    }
    this.#isGranting = false;
  }

  #grant(permit: Permit): boolean {
    if (this.#held > 0 && this.#held + permit.weight > this.#capacity) return false;
    this.#held += permit.weight;
    permit.isGranted = true;
    return true;
  }
}
