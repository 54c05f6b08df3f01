/**
 * Writes the keys of `backup restore --prefix` to a cluster. Each put or delete applies only if its key is unchanged
 * since the restore's preview. So a transaction can safely be retried, and never overwrites a newer write.
 */
import { bytesFromLatin1 } from "@quorate/base";
import { type Client, compare, op } from "@quorate/client";
import { BATCH_BYTES, isTooManyOps } from "../../ctl/data/loader.ts";
import { hasCode } from "../../ctl/failure.ts";
import { isRestored } from "./node-plan.ts";
import type { PrefixLeases } from "./node-prefix-leases.ts";
import type { KeyRecord, Spool } from "./node-spool.ts";

/**
 * The maximum number of keys in one transaction. Each key takes one operation: a nested transaction with a single
 * write. The server adds that one nested write to the number of outer operations. The sum must not exceed
 * --max-txn-ops, which defaults to 128.
 */
const BATCH_STEPS = 127;
/** A transaction is tried at most this many times if its outcome is unknown or one of its leases has expired. */
const MAX_ATTEMPTS = 5;

export type Outcome = "written" | "changed after the preview" | "too large for the cluster";

export type KeyWriterOptions = {
  readonly values: Spool;
  readonly leases: PrefixLeases;
  readonly onOutcome: (step: KeyRecord, outcome: Outcome) => void;
};

export class KeyWriter {
  readonly #db: Client;
  readonly #options: KeyWriterOptions;
  #maxSteps = BATCH_STEPS;

  constructor(db: Client, options: KeyWriterOptions) {
    this.#db = db;
    this.#options = options;
  }

  /** Awaits `afterBatch` between transactions. */
  async write(steps: Iterable<KeyRecord>, afterBatch: () => Promise<void>): Promise<void> {
    let batch: KeyRecord[] = [];
    let bytes = 0;
    for (const step of steps) {
      // The request contains the key three times: in the comparison, and in the success and failure branches.
      const size = 3 * step.key.length + (step.value?.length ?? 0);
      if (batch.length >= this.#maxSteps || bytes + size > BATCH_BYTES) {
        await this.#write(batch);
        await afterBatch();
        batch = [];
        bytes = 0;
      }
      batch.push(step);
      bytes += size;
    }
    await this.#write(batch);
  }

  /** Writes a batch. The cluster does not publish its request limits, so a batch that exceeds one is split in half. */
  async #write(batch: readonly KeyRecord[], attempt = 1): Promise<void> {
    if (batch.length === 0) return;
    try {
      await this.#commit(batch);
    } catch (error) {
      const isTooLarge = hasCode(error, "RequestTooLarge");
      const isRepeatable = hasCode(error, "OutcomeUnknown") || hasCode(error, "LeaseNotFound");
      if (hasCode(error, "LeaseNotFound")) await this.#options.leases.dropEnded(batch);
      if (isRepeatable && attempt < MAX_ATTEMPTS) return this.#write(batch, attempt + 1);
      if (isTooLarge && batch.length === 1) return this.#options.onOutcome(batch[0]!, "too large for the cluster");
      if (batch.length === 1 || !(isTooLarge || isTooManyOps(error))) throw error;
      const half = Math.ceil(batch.length / 2);
      if (!isTooLarge) this.#maxSteps = Math.min(this.#maxSteps, half);
      await this.#write(batch.slice(0, half));
      await this.#write(batch.slice(half));
    }
  }

  async #commit(batch: readonly KeyRecord[]): Promise<void> {
    const { values, leases, onOutcome } = this.#options;
    const targetOf = await leases.prepare(batch);
    const success = batch.map(({ key: name, value, lease, modRevision }) => {
      const key = bytesFromLatin1(name);
      return op.txn({
        compare: [compare.modRevision(key, "=", modRevision)],
        success: [value === undefined ? op.delete(key) : op.put(key, values.read(value), { lease: targetOf(lease) })],
        failure: [op.get(key)],
      });
    });
    const { results } = await this.#db.txn({ success, failure: [] as typeof success });
    for (const [i, result] of results.entries()) {
      // The comparison also fails if an earlier attempt has written the key, so check the key's current value.
      const isWritten = result.succeeded || isRestored(result.results[0], batch[i]!, values);
      onOutcome(batch[i]!, isWritten ? "written" : "changed after the preview");
    }
  }
}
