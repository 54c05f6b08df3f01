/**
 * Measures how long the storage needs for an append that meets no other work. Every command waits that long, as it
 * does for a distance, so it is no sign of a queue.
 */

/** The shortest of this many counts, so that one pause of the disk does not. */
const SAMPLES = 3;

export class DiskLatency {
  readonly #now: () => number;
  readonly #samples: number[] = [];
  #timed: { readonly append: object; readonly startMs: number } | undefined;

  constructor(now: () => number) {
    this.#now = now;
  }

  get ms(): number {
    return this.#samples.length === 0 ? 0 : Math.min(...this.#samples);
  }

  /** Call this for a small append, if nothing else waits to be saved or applied. */
  begin(append: object): void {
    this.#timed = { append, startMs: this.#now() };
  }

  /** Call this for every append that is durable. */
  end(append: object): void {
    if (this.#timed?.append !== append) return;
    if (this.#samples.push(this.#now() - this.#timed.startMs) > SAMPLES) this.#samples.shift();
    this.#timed = undefined;
  }
}
