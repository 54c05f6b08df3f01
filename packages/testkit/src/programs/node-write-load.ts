/**
 * Writes during faults and records what was acknowledged. An acknowledged write must not be lost, and a refused one
 * never applied; one with an unknown outcome may take effect at any later time, or never. Values are numbers that
 * increase from 1, and a missing key counts as 0. The protocol is left to the writers.
 */
import { setTimeout as sleep } from "node:timers/promises";

export type WriteFailure = { readonly outcome: "refused" | "unknown"; readonly reason: string };

/** One client, with one request at a time. No other writer uses its keys. */
export type Writer = {
  readonly keyOf: (value: number) => string;
  /** Undefined if the write is acknowledged. */
  readonly put: (key: string, value: number) => Promise<WriteFailure | undefined>;
  /** A linearizable read, after every `readEvery` writes. Undefined if it fails. */
  readonly get?: (key: string) => Promise<number | undefined>;
};

export type LoadOptions<Member> = {
  readonly writers: readonly Writer[];
  /** The pause after each write, which leaves the CPU to the cluster. */
  readonly pauseMs: number;
  readonly readEvery?: number;
  /** Reads the keys linearizably through one member. */
  readonly readAll: (member: Member, keys: readonly string[]) => Promise<ReadonlyMap<string, number>>;
  /** Closes the writers' connections. */
  readonly close?: () => unknown;
};

type KeyHistory = { acknowledged: number; readonly unknown: number[] };

export class WriteLoad<Member> {
  acknowledged = 0;
  reads = 0;
  /** The longest time in which no writer got an acknowledgement. */
  longestGapMs = 0;
  /** The key and reason of each write that failed. */
  readonly failures: string[] = [];
  /** The violations seen so far. */
  readonly problems: string[] = [];
  readonly #options: LoadOptions<Member>;
  readonly #keys = new Map<string, KeyHistory>();
  readonly #writers: Promise<void>[];
  #lastMs: number;
  #isRunning = true;

  constructor(options: LoadOptions<Member>) {
    this.#options = options;
    this.#lastMs = performance.now();
    this.#writers = options.writers.map((writer) => this.#run(writer));
  }

  get keys(): string[] {
    return [...this.#keys.keys()];
  }

  /** Stops writing and waits for the last responses. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
    await this.#options.close?.();
  }

  resetGap(): void {
    this.longestGapMs = 0;
    this.#lastMs = performance.now();
  }

  /** The keys whose value at this member is impossible. Call it after `stop`. */
  async lostWrites(member: Member): Promise<string[]> {
    const found = await this.#options.readAll(member, this.keys);
    return [...this.#keys].flatMap(([key, history]) => problemsOf(key, history, found.get(key) ?? 0));
  }

  async #run({ keyOf, put, get }: Writer): Promise<void> {
    const { pauseMs, readEvery = 1 } = this.#options;
    for (let value = 1; this.#isRunning; value++) {
      const key = keyOf(value);
      const history = this.#keys.getOrInsertComputed(key, () => ({ acknowledged: 0, unknown: [] }));
      const failure = await put(key, value);
      if (failure === undefined) this.#acknowledge(history, value);
      else this.failures.push(`${key}: ${failure.reason}`);
      if (failure?.outcome === "unknown") history.unknown.push(value);
      const found = value % readEvery === 0 ? await get?.(key) : undefined;
      if (found !== undefined) {
        this.reads++;
        this.problems.push(...problemsOf(`a read of ${key}`, history, found));
      }
      await sleep(pauseMs);
    }
  }

  #acknowledge(history: KeyHistory, value: number): void {
    history.acknowledged = value;
    this.acknowledged++;
    const nowMs = performance.now();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
  }
}

/** A key has its last acknowledged value, or one with an unknown outcome: a late write may overwrite later ones. */
function problemsOf(what: string, { acknowledged, unknown }: KeyHistory, value: number): string[] {
  if (value === acknowledged || unknown.includes(value)) return [];
  return [
    `${what}: ${value}, but ${acknowledged} was acknowledged; of unknown outcome: ${unknown.join(" ") || "none"}`,
  ];
}
