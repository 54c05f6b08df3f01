/** Frees the buffer memory that is no longer needed. It has a timer only while the pool has spare blocks. */
import type { BlockPool } from "./block-pool.ts";

/** A block that was not needed for this long is freed. */
const TRIM_MS = 1_000;

export class PoolTrimmer {
  readonly #pool: BlockPool;
  #timer: NodeJS.Timeout | undefined;

  constructor(pool: BlockPool) {
    this.#pool = pool;
  }

  /** Trims the pool periodically until it has no spare blocks. Call it after returning blocks to the pool. */
  trimLater(): void {
    if (this.#timer !== undefined || !this.#pool.hasSpare) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#pool.trim();
      this.trimLater();
    }, TRIM_MS).unref();
  }
}
