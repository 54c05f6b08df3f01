/**
 * Decides which jobs a worker can start now.
 *
 * A job that kills its process also ends the attempts of the jobs beside it. They would return together, be claimed
 * together, and all fail in the end. Nobody knows which one is at fault, so each runs alone once it is suspect.
 */
import type { FreeJob } from "./front.ts";

/** One attempt without a result is usual after a deploy or an outage. */
const SUSPECT_FROM = 2;

export function isSuspect({ note }: FreeJob): boolean {
  return note.unfinished >= SUSPECT_FROM;
}

export class Slots {
  /** The worker is stopping, and wants no further job. */
  isClosed = false;
  readonly #attempts: number;
  /** The jobs that the worker has, or is bidding for. */
  #busy = 0;
  /** If this is true, `#busy` is 1. */
  #isAlone = false;

  constructor(attempts: number) {
    this.#attempts = attempts;
  }

  /** If this returns true, call `leave` when the bid is lost or the result of the job is stored. */
  enter(job: FreeJob): boolean {
    // A job without attempts left is only moved to the failed ones.
    const mustBeAlone = isSuspect(job) && job.note.attempts < this.#attempts;
    if (this.isClosed || this.#isAlone || (mustBeAlone && this.#busy > 0)) return false;
    this.#busy++;
    this.#isAlone = mustBeAlone;
    return true;
  }

  leave(): void {
    this.#busy--;
    this.#isAlone = false;
  }
}
