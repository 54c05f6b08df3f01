/**
 * Clients that write during faults and record what was acknowledged. A write without a response may take effect at any
 * later time, or never; an acknowledged one must not be lost. Values are increasing numbers.
 */

import { decodeUtf8, KVService } from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";
import { get, getPrefix, put } from "./requests.ts";

export type LoadOptions = {
  /** The members that may get requests; called again for every choice. */
  readonly clients: () => readonly LabClient[];
  readonly writers: number;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly rest: (ms: number) => Promise<void>;
};

/** What is known about a key. */
type KeyHistory = { acknowledged: number; unknown: number[] };

/** After this time a writer abandons a request and tries another member. */
const PATIENCE_MS = 1_000;
const BACK_OFF_MS = 10;
/** The pause between writes, which leaves the CPU to the cluster. */
const REST_MS = 2;
/** After this many writes a writer reads its key from another member. */
const READ_EVERY = 10;
const PREFIX = "load/";

export class AcknowledgedLoad {
  acknowledged = 0;
  unanswered = 0;
  /** The longest time without an acknowledgement for any writer, so far. */
  longestGapMs = 0;
  /** The violations seen so far. */
  readonly problems: string[] = [];
  readonly #options: LoadOptions;
  readonly #keys = new Map<string, KeyHistory>();
  readonly #writers: Promise<void>[] = [];
  #lastMs: number;
  #isRunning = true;

  constructor(options: LoadOptions) {
    this.#options = options;
    this.#lastMs = options.now();
    for (let writer = 0; writer < options.writers; writer++) this.#writers.push(this.#run(writer));
  }

  /** Stops writing and waits for the last responses. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
  }

  /** Resets the longest gap. */
  resetGap(): void {
    this.longestGapMs = 0;
    this.#lastMs = this.#options.now();
  }

  /** Acknowledged writes that this member does not have. */
  async lostWrites(client: LabClient): Promise<string[]> {
    const { kvs } = await client.ok(KVService.range, getPrefix(PREFIX));
    const found = new Map(kvs.map(({ key, value }) => [decodeUtf8(key), Number(decodeUtf8(value))]));
    const lost: string[] = [];
    for (const [key, history] of this.#keys) {
      const problem = problemOf(history, found.get(key) ?? 0);
      if (problem !== undefined) lost.push(`${key}: ${problem}`);
    }
    return lost;
  }

  async #run(writer: number): Promise<void> {
    const { rest } = this.#options;
    const key = `${PREFIX}${writer}`;
    const history: KeyHistory = { acknowledged: 0, unknown: [] };
    this.#keys.set(key, history);
    let choice = writer;
    for (let n = 1; this.#isRunning; n++) {
      if (await this.#write(choice, { key, value: n }, history)) {
        if (n % READ_EVERY === 0) await this.#read(choice + 1, key, history);
        await rest(REST_MS);
      } else {
        choice++;
        await rest(BACK_OFF_MS);
      }
    }
  }

  async #write(
    choice: number,
    { key, value }: { readonly key: string; readonly value: number },
    history: KeyHistory,
  ): Promise<boolean> {
    const client = this.#choose(choice);
    if (client === undefined) return false;
    // The outcome is unknown until the response arrives.
    history.unknown.push(value);
    const { response } = await client.call(KVService.put, put(key, `${value}`), { timeoutMs: PATIENCE_MS });
    if (response === undefined) {
      this.unanswered++;
      return false;
    }
    history.unknown.pop();
    history.acknowledged = value;
    this.acknowledged++;
    const nowMs = this.#options.now();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    return true;
  }

  async #read(choice: number, key: string, history: KeyHistory): Promise<void> {
    const { response } =
      (await this.#choose(choice)?.call(KVService.range, get(key), { timeoutMs: PATIENCE_MS })) ?? {};
    if (response === undefined) return;
    const problem = problemOf(history, Number(decodeUtf8(response.kvs[0]?.value ?? new Uint8Array())));
    if (problem !== undefined) this.problems.push(`a read of ${key}: ${problem}`);
  }

  #choose(choice: number): LabClient | undefined {
    const clients = this.#options.clients();
    return clients[choice % Math.max(1, clients.length)];
  }
}

/** The last acknowledged value, or one with an unknown outcome: a late write may also overwrite later ones. */
function problemOf({ acknowledged, unknown }: KeyHistory, value: number): string | undefined {
  if (value === acknowledged || unknown.includes(value)) return undefined;
  return `${value}, but ${acknowledged} was acknowledged; of unknown outcome: ${unknown.join(" ") || "none"}`;
}
