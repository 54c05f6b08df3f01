/**
 * Holds back each write until all earlier watches of this client are established. A watch without a start revision
 * begins when its request reaches a member. A later write could reach another member first, and the watch would then
 * miss that write.
 */
import type { Cancel } from "@quorate/base";
import { DONE, ignore, type Operation, type Result } from "../task.ts";

export class WatchBarrier {
  /**
   * The sequence numbers of the watches that are not established yet. `#writes` maps each waiting write to the number
   * of the last watch that was started before it. Both collections are in ascending order.
   */
  readonly #watches = new Set<number>();
  readonly #writes = new Map<(result: Result<undefined>) => void, number>();
  #last = 0;

  get isClear(): boolean {
    return this.#watches.size === 0;
  }

  /** Registers a starting watch. Returns a function to call when the watch is established or has ended. */
  add(): Cancel {
    const watch = ++this.#last;
    this.#watches.add(watch);
    return () => {
      if (this.#watches.delete(watch)) this.#release();
    };
  }

  readonly passed: Operation<undefined> = (done) => {
    if (this.isClear) {
      done(DONE);
      return ignore;
    }
    this.#writes.set(done, this.#last);
    return () => void this.#writes.delete(done);
  };

  #release(): void {
    for (const [done, last] of this.#writes) {
      const [oldest = Number.POSITIVE_INFINITY] = this.#watches;
      if (oldest <= last) return;
      this.#writes.delete(done);
      done(DONE);
    }
  }
}
