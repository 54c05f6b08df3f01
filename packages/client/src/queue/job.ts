/** `Job` is a job that a consumer has taken from a queue. `JobInfo` is a read-only description of a job. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Compare, KeyValue } from "@quorate/proto";
import { checkOptions, checkTimeout, type StoredBytes } from "../bytes.ts";
import { ClientError, outcomeUnknown } from "../core/errors.ts";
import type { MaybeAbsolute } from "../core/namespace.ts";
import { type Claim, type Decision, jobLost, postponement } from "../core/queue/claim.ts";
import { errorTextOf } from "../core/queue/error-text.ts";
import type { JobState, ListedJob } from "../core/queue/listing.ts";
import { Entry } from "../entry.ts";
import type { Schema } from "../json.ts";
import type { Comparison } from "../op.ts";
import { CALL_OPTIONS, type CallOptions, type Scope } from "../scope.ts";
import { Leased } from "../session.ts";
import { checkDelay, idOf } from "./job-op.ts";

const NO_LEASE: PropertyDescriptor = { enumerable: false, get: () => refuseSharedLease("job.lease") };
/** The worker must know whether the user has seen the lease, because it reuses the lease otherwise. */
const OWN_LEASE: PropertyDescriptor = {
  get(this: Job): bigint {
    return this.core.ownLease!.show();
  },
};

/** A job that was taken from a queue. No other consumer gets the job until it is released or `signal` fires. */
export class Job extends Leased {
  /** A job keeps its ID when it is delivered again. */
  readonly id: string;
  readonly key: string;
  readonly value: StoredBytes;
  /** The number of this attempt. The first delivery of a job is attempt 1. */
  readonly attempt: number;
  /** A comparison for transactions that is true only while this consumer holds the job. It works in every namespace. */
  readonly guard: Comparison;
  readonly #scope: Scope;
  readonly #claim: Claim;
  readonly #entry: Entry;

  /** @internal */
  constructor(scope: Scope, claim: Claim) {
    super(scope, claim.session);
    this.#scope = scope;
    this.#claim = claim;
    this.#entry = entryIn(scope, { ...claim.job, key: claim.queue.layout.key("jobs", claim.name) });
    this.id = idOf(claim.name);
    this.key = this.#entry.key;
    this.value = this.#entry.value;
    this.attempt = claim.attempt;
    const compare: MaybeAbsolute<Compare> = { ...claim.guard, isAbsolute: true };
    this.guard = { compare };
    Object.defineProperty(this, "lease", claim.ownLease ? OWN_LEASE : NO_LEASE);
  }

  /** @internal */
  get core(): Claim {
    return this.#claim;
  }

  text(): string {
    return this.#entry.text();
  }

  /** Parses the value as JSON, as `Entry.json` does. */
  json<T = unknown>(schema?: Schema<unknown, T>): T {
    return this.#entry.json(schema);
  }

  /**
   * Removes the finished job from the queue. Rejects with `LockLost` if this consumer has lost the job.
   *
   * After any other error, the job either was removed or returns to the queue. Call `ack` again to find out which.
   */
  async ack(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const ack = this.#claim.ack(checkTimeout(options.timeoutMs));
    try {
      await this.#scope.finish(ack, options, true);
    } catch (error) {
      if (error instanceof ClientError && error.code === "LockLost") this.#claim.session.stop(error);
      throw error;
    } finally {
      await this.revoke("the job was acknowledged");
    }
  }

  /** Marks the job as failed with this error, without further attempts. Rejects with `LockLost` if the job was lost. */
  async fail(error: unknown, options: CallOptions = {}): Promise<void> {
    const note = { attempts: this.attempt, error: errorTextOf(error) };
    return this.#decide({ note, cause: error }, "the job has failed", options);
  }

  /** Delays the job, and does not count this attempt. Rejects with `LockLost` if the job was lost. */
  async postpone(delayMs: number, options: CallOptions = {}): Promise<void> {
    return this.#decide(postponement(this.#claim, checkDelay(delayMs, "the delay")), "the job was postponed", options);
  }

  /** Returns the job to its place in the queue, unless it was acknowledged. It never fails. */
  release(): Promise<void> {
    return this.revoke("the job was released");
  }

  override detach(): void {
    if (!this.#claim.ownLease) refuseSharedLease("job.detach()");
    super.detach();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  override toJSON(): object {
    return { ...(this.#claim.ownLease ? super.toJSON() : { ...this, guard: undefined }), value: this.text() };
  }

  /** Delays or fails the job. After an error other than `LockLost` the job stays claimed, so this can be retried. */
  async #decide(decision: Decision, why: string, options: CallOptions): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const claim = this.#claim;
    const move = claim.move(decision, checkTimeout(options.timeoutMs));
    if (claim.isMoved) throw jobLost();
    claim.decision = decision;
    const applied = await this.#scope.finish(move, options, true);
    if (applied !== "yes") claim.session.stop(jobLost());
    await this.revoke(why);
    if (applied !== "yes") throw applied === "no" ? jobLost() : outcomeUnknown(jobLost());
  }
}

/** A job of a queue with a schema. If the value does not fit, reading `data` throws `FailedPrecondition`. */
export type JsonJob<Data> = Job & { readonly data: Data };

/** A read-only description of a job, as returned by `queue.list` and `queue.get`. */
export class JobInfo {
  readonly id: string;
  readonly state: JobState;
  readonly value: StoredBytes;
  /** Counts the attempts that have begun. */
  readonly attempts: number;
  /** The error of the job's most recent failed attempt. */
  readonly error: string | undefined;
  /** The remaining delay, if the job is delayed. */
  readonly delayMs: number | undefined;
  readonly #entry: Entry;

  /** @internal */
  constructor(scope: Scope, { name, state, row, attempts, error, delayMs }: ListedJob) {
    this.#entry = entryIn(scope, row);
    this.id = idOf(name);
    this.state = state;
    this.value = this.#entry.value;
    this.attempts = attempts;
    this.error = error;
    this.delayMs = delayMs;
  }

  text(): string {
    return this.#entry.text();
  }

  /** Parses the value as JSON, as `Entry.json` does. */
  json<T = unknown>(schema?: Schema<unknown, T>): T {
    return this.#entry.json(schema);
  }

  /** Makes `JSON.stringify` print the value as text. */
  toJSON(): object {
    return { ...this, value: this.text() };
  }
}

function refuseSharedLease(what: string): never {
  throw new ClientError(
    "FailedPrecondition",
    `${what} needs a lease for each job: start the worker without sharedLease`,
  );
}

/**
 * Builds the entry that the user sees, without the namespace prefix. The value is copied so that the user cannot modify
 * the original, which is stored again if the job fails.
 */
function entryIn(scope: Scope, row: KeyValue): Entry {
  const prefixLength = scope.nameOf(new Uint8Array(0)).length;
  return new Entry({ ...row, key: row.key.subarray(prefixLength), value: new Uint8Array(row.value) });
}
