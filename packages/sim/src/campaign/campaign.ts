/**
 * A campaign over many seeds: hands out tasks, collects their outcomes, and knows when it is done. It uses no processes
 * and no clock.
 */
import { assert } from "@quorate/base";
import { type Failure, isUnequalTraces, type SeedOutcome, TWICE_EVERY } from "./run-seed.ts";
import { addRun, NO_TOTALS, type Totals } from "./totals.ts";

export type CampaignOptions = {
  readonly from: number;
  /** Infinity runs until `stop`. */
  readonly seeds: number;
  readonly stopAtFirst: boolean;
  /** Whether to shrink the first few failures of each rule. */
  readonly shrinks: boolean;
};

export type Task =
  { readonly kind: "run"; readonly seed: number } | { readonly kind: "shrink"; readonly failure: Failure };

/** One bug fails many seeds, so shrinking is limited per rule and in total. */
const MAX_SHRUNK_OF_RULE = 2;
const MAX_SHRUNK = 10;

export class Campaign {
  readonly #options: CampaignOptions;
  readonly #failures: Failure[] = [];
  /** Seeds that a job is running or shrinking. */
  readonly #running = new Set<number>();
  readonly #shrinkQueue: Failure[] = [];
  readonly #shrunk: Failure[] = [];
  #nextSeed: number;
  #isStopped = false;
  #twice = 0;
  #totals = NO_TOTALS;

  constructor(options: CampaignOptions) {
    this.#options = options;
    this.#nextSeed = options.from;
  }

  get totals(): Totals {
    return this.#totals;
  }

  /** In the order in which they were found. */
  get failures(): readonly Failure[] {
    return this.#failures;
  }

  /** How many seeds ran twice and gave the same trace. */
  get twice(): number {
    return this.#twice;
  }

  /** No task is running, and none is left. */
  get isOver(): boolean {
    return this.#running.size === 0 && this.#shrinkQueue.length === 0 && !this.#hasSeeds;
  }

  get #hasSeeds(): boolean {
    return !this.#isStopped && this.#nextSeed < this.#options.from + this.#options.seeds;
  }

  /** The next task for an idle job, if there is one now. The caller must report its end with `finished` or `shrunk`. */
  next(): Task | undefined {
    const failure = this.#shrinkQueue.shift();
    if (failure !== undefined) {
      this.#running.add(failure.seed);
      return { kind: "shrink", failure };
    }
    if (!this.#hasSeeds) return undefined;
    const seed = this.#nextSeed++;
    this.#running.add(seed);
    return { kind: "run", seed };
  }

  finished({ seed, failure, counts }: SeedOutcome): void {
    assert(this.#running.delete(seed), "a finished seed was running");
    this.#totals = addRun(this.#totals, counts);
    if (seed % TWICE_EVERY === 0 && (failure === undefined || !isUnequalTraces(failure))) this.#twice++;
    if (failure === undefined) return;
    this.#failures.push(failure);
    if (this.#options.stopAtFirst) this.#isStopped = true;
    if (this.#options.shrinks && this.#isWorthShrinking(failure)) {
      this.#shrunk.push(failure);
      this.#shrinkQueue.push(failure);
    }
  }

  /** Reports the end of a shrink task, successful or not. */
  shrunk({ seed }: Failure): void {
    assert(this.#running.delete(seed), "a shrunk failure was being shrunk");
  }

  /** Hands out no more seeds. Queued failures are still shrunk. */
  stop(): void {
    this.#isStopped = true;
  }

  #isWorthShrinking({ rule }: Failure): boolean {
    const alike = this.#shrunk.filter((other) => other.rule === rule).length;
    return alike < MAX_SHRUNK_OF_RULE && this.#shrunk.length < MAX_SHRUNK;
  }
}
