/** Writes new keys at members that are expected to stay available, without retries, and records every failure. */
import { decodeUtf8, KVService } from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";
import { getPrefix, put } from "./requests.ts";

export class SteadyWrites {
  /** The status of each write that has failed. */
  readonly failures: string[] = [];
  readonly #prefix: string;
  readonly #acknowledged: string[] = [];
  readonly #writers: Promise<void>[];
  #count = 0;
  #isRunning = true;

  /** Starts a writer for each client. @param rest The pause between two writes. */
  constructor(clients: readonly LabClient[], prefix: string, rest: () => Promise<void>) {
    this.#prefix = prefix;
    this.#writers = clients.map(async (client) => {
      for (; this.#isRunning; await rest()) {
        const key = `${prefix}${this.#count++}`;
        const { status, response } = await client.call(KVService.put, put(key, key));
        if (response === undefined) this.failures.push(`${key}: ${status.code} ${status.message}`);
        else this.#acknowledged.push(key);
      }
    });
  }

  get acknowledged(): number {
    return this.#acknowledged.length;
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
  }

  /** The acknowledged keys that a member lacks. Call it after `stop`. */
  async lostAt(client: LabClient): Promise<string[]> {
    const { kvs } = await client.ok(KVService.range, getPrefix(this.#prefix));
    const found = new Map(kvs.map(({ key, value }) => [decodeUtf8(key), decodeUtf8(value)]));
    return this.#acknowledged.filter((key) => found.get(key) !== key);
  }
}
