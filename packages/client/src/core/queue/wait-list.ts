/**
 * One consumer's place in the list of those that wait for a job. Only the first waiter writes when there is something
 * to do, and the others step in if it stays undone. The list only saves writes: no guarantee depends on it.
 */
import type { Host } from "../ports.ts";

/** The second waiter waits this long for the first. */
const SECOND_MS = 400;
/** The others step in one after another during this interval, however many they are. */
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

  /** Tells how long to leave a write to those ahead. */
  get patienceMs(): number {
    const rank = this.#ahead.length;
    return rank <= 1 ? rank * SECOND_MS : OTHERS.fromMs + (OTHERS.spanMs * rank) / this.#length;
  }

  /** Consumers that are busy have no rank, so they choose their patience at random. */
  randomPatienceMs(): number {
    return OTHERS.fromMs + this.#host.random.below(OTHERS.spanMs);
  }

  update(waitList: readonly string[], own: string | undefined): void {
    const rank = own === undefined ? -1 : waitList.indexOf(own);
    this.#own = rank < 0 ? undefined : own;
    this.#ahead = waitList.slice(0, Math.max(0, rank));
    this.#length = waitList.length;
  }

  /** Returns the places to delete: its own, and those ahead, who have not acted in time. Live ones join again. */
  leave(): string[] {
    const places = this.#own === undefined ? [] : [this.#own, ...this.#ahead];
    this.update([], undefined);
    this.#undone = undefined;
    return places;
  }

  /** Returns the time until this consumer should do the `work` of a front, which is infinite if there is none. */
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
