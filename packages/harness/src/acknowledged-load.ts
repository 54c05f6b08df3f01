/**
 * Writes during faults and records what was acknowledged. A write with an unknown outcome may take effect at any later
 * time, or never; an acknowledged one must not be lost, and a refused one never applied. Values are increasing numbers.
 */

import { type Client, ClientError, createClient } from "@quorate/client";
import { decodeUtf8, KVService } from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";
import { getPrefix } from "./requests.ts";

export type LoadOptions = {
  /** The client ports on loopback. Requests go to those that serve, in turn. */
  readonly ports: readonly number[];
  readonly writers: number;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly rest: (ms: number) => Promise<void>;
};

/** What is known about a key. */
type KeyHistory = { acknowledged: number; unknown: number[] };

/** After this time a writer abandons a request. */
const PATIENCE_MS = 1_000;
/** The pause between writes, which leaves the CPU to the cluster. */
const REST_MS = 2;
/** After this many writes a writer reads its key. */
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
  readonly #db: Client;
  readonly #keys = new Map<string, KeyHistory>();
  readonly #writers: Promise<void>[] = [];
  #lastMs: number;
  #isRunning = true;

  constructor(options: LoadOptions) {
    this.#options = options;
    const endpoints = options.ports.map((port) => `127.0.0.1:${port}`);
    this.#db = createClient({ endpoints, sync: false, timeoutMs: PATIENCE_MS });
    this.#lastMs = options.now();
    for (let writer = 0; writer < options.writers; writer++) this.#writers.push(this.#run(writer));
  }

  /** Stops writing and waits for the last responses. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
    await this.#db.close();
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
    const key = `${PREFIX}${writer}`;
    const history: KeyHistory = { acknowledged: 0, unknown: [] };
    this.#keys.set(key, history);
    for (let value = 1; this.#isRunning; value++) {
      await this.#write(key, value, history);
      if (value % READ_EVERY === 0) await this.#read(key, history);
      await this.#options.rest(REST_MS);
    }
  }

  async #write(key: string, value: number, history: KeyHistory): Promise<void> {
    // The outcome is unknown until the response arrives.
    history.unknown.push(value);
    const result = await this.#db.put(key, `${value}`).catch(clientError);
    if (result instanceof ClientError) {
      if (result.code !== "OutcomeUnknown") history.unknown.pop();
      this.unanswered++;
      return;
    }
    history.unknown.pop();
    history.acknowledged = value;
    this.acknowledged++;
    const nowMs = this.#options.now();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
  }

  async #read(key: string, history: KeyHistory): Promise<void> {
    const entry = await this.#db.get(key).catch(clientError);
    if (entry instanceof ClientError) return;
    const problem = problemOf(history, Number(entry?.text() ?? 0));
    if (problem !== undefined) this.problems.push(`a read of ${key}: ${problem}`);
  }
}

function clientError(error: unknown): ClientError {
  if (error instanceof ClientError) return error;
  throw error;
}

/** The last acknowledged value, or one with an unknown outcome: a late write may also overwrite later ones. */
function problemOf({ acknowledged, unknown }: KeyHistory, value: number): string | undefined {
  if (value === acknowledged || unknown.includes(value)) return undefined;
  return `${value}, but ${acknowledged} was acknowledged; of unknown outcome: ${unknown.join(" ") || "none"}`;
}
