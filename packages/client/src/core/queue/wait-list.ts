/**
 * Tracks one consumer's position in the wait list, which holds the consumers that are waiting for a job. When there is
 * work, only the first consumer acts at once. The others take over if the work is still undone after a delay. The list
 * only avoids competing writes, and no guarantee depends on it.
 */
import type { Host } from "../ports.ts";

/** The second consumer in the list gives the first this long to act. */
const SECOND_MS = 400;
/** Consumers after the second wait between `fromMs` and `fromMs + spanMs`, in proportion to their list position. */
const OTHERS = { fromMs: 700, spanMs: 800 };

export class WaitList {
  readonly #host: Host;
  /** This consumer's name in the wait list, if it was there at the last update. */
  #own: string | undefined;
  #ahead: readonly string[] = [];
  #length = 0;
  #undone: { readonly work: string; readonly sinceMs: number } | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  get isJoined(): boolean {
    return this.#own !== undefined;
  }

  /** How long this consumer delays a write, so that the consumers ahead of it can make the write first. */
  get patienceMs(): number {
    const rank = this.#ahead.length;
    return rank <= 1 ? rank * SECOND_MS : OTHERS.fromMs + (OTHERS.spanMs * rank) / this.#length;
  }

  /** Returns a random delay for a busy consumer, which has no position in the wait list. */
  randomPatienceMs(): number {
    return OTHERS.fromMs + this.#host.random.below(OTHERS.spanMs);
  }

  update(waitList: readonly string[], own: string | undefined): void {
    const rank = own === undefined ? -1 : waitList.indexOf(own);
    this.#own = rank < 0 ? undefined : own;
    this.#ahead = waitList.slice(0, Math.max(0, rank));
    this.#length = waitList.length;
  }

  /**
   * Leaves the wait list, and returns the entries that the caller must delete. These are this consumer's entry and all
   * entries ahead of it. The consumers ahead have not acted in time, so they may be dead. If they are alive, they join
   * the list again.
   */
  leave(): string[] {
    const places = this.#own === undefined ? [] : [this.#own, ...this.#ahead];
    this.update([], undefined);
    this.#undone = undefined;
    return places;
  }

  /** Returns how long to wait before doing `work`, an ID from `Front.work`. Returns Infinity if there is no work. */
  waitMs(work: string | undefined): number {
    if (work === undefined) {
      this.#undone = undefined;
      return Number.POSITIVE_INFINITY;
    }
    const nowMs = this.#host.now();
    if (this.#undone?.work !== work) this.#undone = { work, sinceMs: nowMs };
    return Math.max(0, Math.floor(this.#undone.sinceMs + this.patienceMs - nowMs));
  }
}
