/** A job that a consumer has taken from a queue, and one that was only listed. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Compare, KeyValue } from "@quorate/proto";
import { checkOptions, type StoredBytes } from "./bytes.ts";
import { ClientError, outcomeUnknown } from "./core/errors.ts";
import type { MaybeAbsolute } from "./core/namespace.ts";
import { type Claim, type Decision, jobLost } from "./core/queue/claim.ts";
import { errorTextOf } from "./core/queue/error-text.ts";
import type { JobState, ListedJob } from "./core/queue/listing.ts";
import { operationOf } from "./core/task.ts";
import { Entry } from "./entry.ts";
import { checkDelay, idOf } from "./job-op.ts";
import type { Schema } from "./json.ts";
import type { Comparison } from "./op.ts";
import { CALL_OPTIONS, type CallOptions, checkTimeout, promiseOf, type Scope } from "./scope.ts";
import { Leased } from "./session.ts";

const NO_LEASE: PropertyDescriptor = { enumerable: false, get: () => refuseSharedLease("job.lease") };

/** No other consumer gets it until it is released or `signal` fires. */
export class Job extends Leased {
  /** A job keeps its ID when it is delivered again. */
  readonly id: string;
  readonly key: string;
  readonly value: StoredBytes;
  /** Counts the deliveries of this job, from 1. */
  readonly attempt: number;
  /** Holds in a transaction only while this consumer has the job. It works in every namespace. */
  readonly guard: Comparison;
  readonly #claim: Claim;
  readonly #entry: Entry;

  /** @internal */
  constructor(scope: Scope, claim: Claim) {
    super(scope, claim.session);
    this.#claim = claim;
    this.#entry = entryIn(scope, { ...claim.job, key: claim.queue.layout.key("jobs", claim.name) });
    this.id = idOf(claim.name);
    this.key = this.#entry.key;
    this.value = this.#entry.value;
    this.attempt = claim.attempt;
    const compare: MaybeAbsolute<Compare> = { ...claim.guard, isAbsolute: true };
    this.guard = { compare };
    if (claim.isLeaseShared) Object.defineProperty(this, "lease", NO_LEASE);
  }

  /** @internal */
  get core(): Claim {
    return this.#claim;
  }

  text(): string {
    return this.#entry.text();
  }

  /** As `Entry.json`. */
  json<T = unknown>(schema?: Schema<unknown, T>): T {
    return this.#entry.json(schema);
  }

  /**
   * Removes the job from the queue. Rejects with `LockLost` if this consumer has lost it. After any other error it
   * returns to the queue, unless it was removed after all; another call tells which.
   */
  async ack(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const ack = operationOf(this.#claim.ack(checkTimeout(options.timeoutMs)));
    try {
      await promiseOf(ack, options.signal, true);
    } catch (error) {
      if (error instanceof ClientError && error.code === "LockLost") this.#claim.session.stop(error);
      throw error;
    } finally {
      await this.revoke("the job was acknowledged");
    }
  }

  /** Keeps the job as failed, with this error and without further attempts. Rejects with `LockLost` if it was lost. */
  async fail(error: unknown, options: CallOptions = {}): Promise<void> {
    const note = { attempts: this.attempt, error: errorTextOf(error) };
    return this.#decide({ note, cause: error }, "the job has failed", options);
  }

  /** Delays the job, and does not count this attempt. Rejects with `LockLost` if it was lost. */
  async postpone(delayMs: number, options: CallOptions = {}): Promise<void> {
    const note = { attempts: this.attempt - 1, error: this.#claim.lastError };
    const decision = { note, delayMs: checkDelay(delayMs, "the delay") };
    return this.#decide(decision, "the job was postponed", options);
  }

  /** Returns the job to its place in the queue, unless it was acknowledged. It never fails. */
  release(): Promise<void> {
    return this.revoke("the job was released");
  }

  override detach(): void {
    if (this.#claim.isLeaseShared) refuseSharedLease("job.detach()");
    super.detach();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  override toJSON(): object {
    return { ...(this.#claim.isLeaseShared ? { ...this, guard: undefined } : super.toJSON()), value: this.text() };
  }

  /** After an error other than `LockLost` the job stays claimed, so that a worker or the caller can try again. */
  async #decide(decision: Decision, why: string, options: CallOptions): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const claim = this.#claim;
    const move = claim.move(decision, checkTimeout(options.timeoutMs));
    if (claim.isMoved) throw jobLost();
    claim.decision = decision;
    const applied = await promiseOf(operationOf(move), options.signal, true);
    if (applied !== "yes") claim.session.stop(jobLost());
    await this.revoke(why);
    if (applied !== "yes") throw applied === "no" ? jobLost() : outcomeUnknown(jobLost());
  }
}

/** A job as `queue.list` or `queue.get` has found it. */
export class JobInfo {
  readonly id: string;
  readonly state: JobState;
  readonly value: StoredBytes;
  /** Counts the attempts that have begun. */
  readonly attempts: number;
  /** The latest error of one of its attempts. */
  readonly error: string | undefined;
  /** What is left of the delay of a delayed job. */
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

  /** As `Entry.json`. */
  json<T = unknown>(schema?: Schema<unknown, T>): T {
    return this.#entry.json(schema);
  }

  /** For `JSON.stringify`: the value as text. */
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

/** The key loses the namespace's prefix. The value is a copy, because the original is stored again if the job fails. */
function entryIn(scope: Scope, row: KeyValue): Entry {
  const prefixLength = scope.nameOf(new Uint8Array(0)).length;
  return new Entry({ ...row, key: row.key.subarray(prefixLength), value: new Uint8Array(row.value) });
}
