/**
 * How far a log on disk is behind what raft has handed out. A member whose disk has hung should say nothing more, not even as a leader that it is
 * there: then another leads, whose disk works.
 */
import type { Append } from "./append-line.ts";

/** With more appends under way the log does better with fewer that are larger. */
const MAX_APPENDS = 64;
/** Election timeouts. The others can commit without this disk for a while, and an election would stop them. */
const PATIENCE = 3;

export class LogBacklog {
  readonly #maxIdleTicks: number;
  #appends = 0;
  #idleTicks = 0;

  constructor(electionTicks: number) {
    this.#maxIdleTicks = PATIENCE * electionTicks;
  }

  /** To be called with each append that goes to the log. One that nobody hears of again does not count. */
  add(append: Append): void {
    if (isReported(append)) this.#appends++;
  }

  /** An append is durable. */
  remove(append: Append): void {
    if (isReported(append)) this.#appends--;
    this.#idleTicks = 0;
  }

  tick(): void {
    if (this.#appends > 0) this.#idleTicks++;
  }

  /** The ticks for which appends have waited while none became durable. */
  get idleTicks(): number {
    return this.#appends > 0 ? this.#idleTicks : 0;
  }

  get isLong(): boolean {
    return this.#appends >= MAX_APPENDS;
  }

  /** The disk has hung: nothing became durable for long, though something waits. */
  get isStuck(): boolean {
    return this.#appends > 0 && this.#idleTicks >= this.#maxIdleTicks;
  }
}

/** A commit index alone is not. */
function isReported({ entries, mustSync, responses }: Append): boolean {
  return mustSync || entries.length > 0 || responses.length > 0;
}
