/** Tests on a schedule that the newest revision can be restored, and that its keys are those that the cluster had. */
import { setTimeout as sleep } from "node:timers/promises";
import { MAX_TIMER_MS, messageOf } from "@quorate/base";
import type { Client } from "@quorate/client";
import { newKeyValue } from "@quorate/proto";
import type { Catalog } from "../folder/catalog.ts";
import { type Digest, KeysDigest } from "./keys-digest.ts";
import type { VerifyMethod, VerifyStatus } from "./metrics.ts";

export type VerifyOptions = {
  readonly intervalMs: number;
  readonly method: VerifyMethod;
  /**
   * Runs a test restore of the revision. Resolves to the digest of its keys, or undefined for the method `checksums`.
   */
  readonly run: (history: string, revision: number, signal: AbortSignal) => Promise<Digest | undefined>;
};

type Deps = {
  readonly client: Client;
  /**
   * Returns the backup's catalog, or undefined while the backup lags. A test reads the newest saved revision from the
   * cluster. If the backup lags, the cluster may already have compacted that revision.
   */
  readonly current: () => Catalog | undefined;
  readonly report: (message: string) => void;
};

/**
 * The delay before the first test. A process that restarts daily still runs a test, but a process in a crash loop does
 * not.
 */
const FIRST_MS = 10 * 60_000;
const AFTER_FAILURE_MS = 60 * 60_000;
const NOT_READY_MS = 60_000;

export class RestoreTest {
  readonly #options: VerifyOptions;
  readonly #deps: Deps;
  #status: VerifyStatus;

  constructor(options: VerifyOptions, deps: Deps) {
    this.#options = options;
    this.#deps = deps;
    this.#status = { method: options.method, failures: 0 };
  }

  get status(): VerifyStatus {
    return this.#status;
  }

  /** Runs tests until `signal` is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    for (let waitMs = FIRST_MS; ; waitMs = await this.#test(signal)) {
      await sleep(Math.min(waitMs, this.#options.intervalMs, MAX_TIMER_MS), undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
    }
  }

  /** Runs one test. Returns the delay before the next test, which the caller limits to `intervalMs`. */
  async #test(signal: AbortSignal): Promise<number> {
    const { method, run } = this.#options;
    const { current, report } = this.#deps;
    const catalog = current();
    const revision = catalog?.ranges.at(-1)?.last;
    if (catalog === undefined || revision === undefined) return NOT_READY_MS;
    // Read the cluster first, before the revision is compacted. If that fails, the test is postponed and not failed.
    const expected = method === "restore" ? await this.#readCluster(revision, signal) : undefined;
    if (method === "restore" && expected === undefined) return NOT_READY_MS;
    try {
      const found = await run(catalog.history, revision, signal);
      if (found?.keys !== expected?.keys || found?.checksum !== expected?.checksum)
        throw new Error(`its ${found?.keys} keys differ from the cluster's ${expected?.keys}`);
    } catch (error) {
      if (signal.aborted) return 0;
      this.#status = { ...this.#status, hasPassed: false, failures: this.#status.failures + 1 };
      report(`Warning: the test of revision ${revision} has failed: ${messageOf(error)}`);
      return AFTER_FAILURE_MS;
    }
    this.#status = { ...this.#status, hasPassed: true, passedMs: Date.now() };
    report(
      expected === undefined
        ? `Verified the checksums of revision ${revision}; with --identity it would be restored`
        : `Verified a restore of revision ${revision}: its keys equal the cluster's`,
    );
    return Number.POSITIVE_INFINITY;
  }

  async #readCluster(revision: number, signal: AbortSignal): Promise<Digest | undefined> {
    const digest = new KeysDigest();
    try {
      for await (const entry of this.#deps.client.list({ prefix: "", revision, signal })) {
        const { keyBytes: key, value, createRevision, modRevision, version, lease = 0n } = entry;
        digest.add(newKeyValue({ key, value, createRevision, modRevision, version, lease }));
      }
      return digest.value;
    } catch (error) {
      if (!signal.aborted) this.#deps.report(`Warning: the test of a restore is postponed: ${messageOf(error)}`);
      return undefined;
    }
  }
}
