/**
 * One consumer's place in the list of those that wait for a job. Only the first waiter writes when there is something
 * to do, and the others step in if it stays undone. The list only saves writes: no guarantee depends on it.
 */
import type { Host } from "../ports.ts";
import type { Front } from "./front.ts";

/** The second waiter waits this long for the first. */
const SECOND_MS = 400;
/** The others step in one after another during this interval, however many they are. */
const OTHERS = { fromMs: 700, spanMs: 800 };

export class WaitList {
  readonly #host: Host;
  /** This consumer's name in the wait list, if it was there at the last read. */
  #own: string | undefined;
  #ahead = new Set<string>();
  #length = 0;
  /** The names that have left since the last read began. */
  #left: Set<string> | undefined;
  #undone: { readonly work: string; readonly sinceMs: number } | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  get isJoined(): boolean {
    return this.#own !== undefined;
  }

  get ahead(): ReadonlySet<string> {
    return this.#ahead;
  }

  /** Tells how long to leave a write to those ahead. */
  get patienceMs(): number {
    const rank = this.#ahead.size;
    return rank <= 1 ? rank * SECOND_MS : OTHERS.fromMs + (OTHERS.spanMs * rank) / this.#length;
  }

  /** Consumers that are busy have no rank, so they choose their patience at random. */
  randomPatienceMs(): number {
    return OTHERS.fromMs + this.#host.random.below(OTHERS.spanMs);
  }

  beginRead(): void {
    this.#left = new Set();
  }

  endRead(waitList: readonly string[], own: string | undefined): void {
    const present = waitList.filter((name) => name === own || this.#left?.has(name) !== true);
    const rank = own === undefined ? -1 : present.indexOf(own);
    this.#own = rank < 0 ? undefined : own;
    this.#ahead = new Set(present.slice(0, Math.max(0, rank)));
    this.#length = present.length;
    this.#left = undefined;
  }

  leave(): void {
    this.endRead([], undefined);
    this.#undone = undefined;
  }

  /** Notes that somebody has left the wait list. Returns true if this consumer is now the first. */
  noteLeft(name: string): boolean {
    this.#left?.add(name);
    return this.#ahead.delete(name) && this.#ahead.size === 0;
  }

  /** Returns the time until this consumer should act on `front`, which is infinite if there is nothing to do. */
  waitMs({ free: [job], cleanups }: Front): number {
    if (job === undefined && cleanups.length === 0) {
      this.#undone = undefined;
      return Number.POSITIVE_INFINITY;
    }
    const [work, nowMs] = [`${job?.name} ${job?.tries?.modRevision}`, this.#host.now()];
    if (this.#undone?.work !== work) this.#undone = { work, sinceMs: nowMs };
    return Math.max(0, Math.floor(this.#undone.sinceMs + this.patienceMs - nowMs));
  }
}
