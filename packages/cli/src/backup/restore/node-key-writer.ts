/**
 * Writes the keys of `backup restore --prefix` to a cluster. A transaction applies only if all its keys are unchanged
 * since the restore's preview. So it can safely be retried, and never overwrites a newer write.
 */
import { bytesFromLatin1, EMPTY_BYTES } from "@quorate/base";
import { type Client, compare, type LeaseChoice, op, type RestoredLeases, type SavedLease } from "@quorate/client";
import { BATCH_BYTES, isTooManyOps } from "../../ctl/data/loader.ts";
import { hasCode } from "../../ctl/failure.ts";
import { isRestored } from "./node-plan.ts";
import type { KeyRecord, Spool } from "./node-spool.ts";

/** The maximum number of keys in one transaction, which is the default of --max-txn-ops. */
const BATCH_STEPS = 128;
/** A transaction is tried at most this many times if its outcome is unknown. */
const MAX_ATTEMPTS = 5;

export type Outcome = "written" | "changed after the preview" | "too large for the cluster";

export type KeyWriterOptions = {
  readonly values: Spool;
  readonly leases: RestoredLeases;
  readonly savedLease: (step: KeyRecord) => SavedLease | undefined;
  /** If this throws for a changed key, the other keys of its transaction are not written. */
  readonly onOutcome: (step: KeyRecord, outcome: Outcome) => void;
};

/** A put, or the deletion of `key` if the step has no value. */
type Write = {
  readonly step: KeyRecord;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: SavedLease | undefined;
};

export class KeyWriter {
  /** The revision of the latest transaction. */
  revision: number | undefined;
  /** A transaction had an unknown outcome, so more keys may have been written than were reported. */
  hadUnknownOutcome = false;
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
    let rest = batch;
    try {
      while (rest.length > 0) rest = await this.#commit(rest);
    } catch (error) {
      const isTooLarge = hasCode(error, "RequestTooLarge");
      this.hadUnknownOutcome ||= hasCode(error, "OutcomeUnknown");
      if (hasCode(error, "OutcomeUnknown") && attempt < MAX_ATTEMPTS) return this.#write(rest, attempt + 1);
      if (isTooLarge && rest.length === 1) return this.#options.onOutcome(rest[0]!, "too large for the cluster");
      if (rest.length === 1 || !(isTooLarge || isTooManyOps(error))) throw error;
      const half = Math.ceil(rest.length / 2);
      if (!isTooLarge) this.#maxSteps = Math.min(this.#maxSteps, half);
      await this.#write(rest.slice(0, half));
      await this.#write(rest.slice(half));
    }
  }

  /** Returns the steps that were not written only because another key of the batch had changed. */
  async #commit(batch: readonly KeyRecord[]): Promise<KeyRecord[]> {
    const { values, leases, savedLease, onOutcome } = this.#options;
    const writes = batch.map((step): Write => {
      const value = step.value === undefined ? EMPTY_BYTES : values.read(step.value);
      return { step, key: bytesFromLatin1(step.key), value, lease: savedLease(step) };
    });
    const result = await leases.attach(writes, (choices) => this.#send(writes, choices));
    this.revision = result.revision;
    const [rest, changed]: [KeyRecord[], KeyRecord[]] = [[], []];
    for (const [i, step] of batch.entries()) {
      const entry = result.succeeded ? undefined : result.results[i];
      // The comparison also fails if an earlier attempt has written the keys, so check their current values.
      if (result.succeeded || isRestored(entry, step, values)) onOutcome(step, "written");
      else if ((entry?.modRevision ?? 0) === step.modRevision) rest.push(step);
      else changed.push(step);
    }
    for (const step of changed) onOutcome(step, "changed after the preview");
    return rest;
  }

  #send(writes: readonly Write[], choices: readonly LeaseChoice[]) {
    return this.#db.txn({
      compare: writes.map(({ key, step }) => compare.modRevision(key, "=", step.modRevision)),
      success: writes.map(({ key, value, step }, i) =>
        step.value === undefined ? op.delete(key) : op.put(key, value, { lease: choices[i]!.lease }),
      ),
      failure: writes.map(({ key }) => op.get(key)),
    });
  }
}
