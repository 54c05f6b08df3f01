/** A queue of jobs among processes, and a job that was taken from one. */
/// <reference lib="esnext.disposable" preserve="true" />
import { type Bytes, bytesOf, checkOptions, keyOf, type StoredBytes, textOf } from "./bytes.ts";
import { type Claim, JobQueue } from "./core/queue.ts";
import { createdAt } from "./core/requests.ts";
import { operationOf } from "./core/task.ts";
import { Entry } from "./entry.ts";
import type { Schema } from "./json.ts";
import { type LockOptions, ttlOf, withinTimeout } from "./lock.ts";
import type { Comparison } from "./op.ts";
import { CALL_OPTIONS, type CallOptions, checkTimeout, promiseOf, type Scope } from "./scope.ts";
import { Leased } from "./session.ts";

/** Jobs are taken in the order in which they were pushed, each at least once. */
export class Queue {
  readonly #scope: Scope;
  readonly #name: Uint8Array;
  readonly #queue: JobQueue;

  /** @internal */
  constructor(scope: Scope, name: Bytes) {
    this.#scope = scope;
    this.#name = keyOf(name, "name");
    this.#queue = new JobQueue(scope.rpc, this.#name);
  }

  /** Resolves to the id of the job when it is stored. */
  async push(value: Bytes, options: CallOptions = {}): Promise<string> {
    checkOptions(options, CALL_OPTIONS);
    const scope = this.#scope;
    const call = { input: bytesOf(value, "value"), timeoutMs: checkTimeout(options.timeoutMs) ?? scope.rpc.timeoutMs };
    const push = scope.shared.pushes.submit(scope.nameOf(this.#name), call, () => this.#queue.pushStep());
    return promiseOf(push, options.signal, true);
  }

  /** Waits for a job. It returns to the queue `ttl` seconds after this process has died. */
  async take(options: LockOptions = {}): Promise<Job> {
    const take = operationOf(this.#queue.take(ttlOf(options)));
    return new Job(this.#scope, this.#queue, await withinTimeout(this.#scope, take, options, "no job was taken"));
  }
}

/** No other consumer gets it until it is released or `signal` fires. */
export class Job extends Leased {
  /** A job keeps its ID when it is delivered again. */
  readonly id: string;
  readonly key: string;
  readonly value: StoredBytes;
  /** Holds in a transaction only while this consumer has the job. */
  readonly guard: Comparison;
  readonly #queue: JobQueue;
  readonly #claim: Claim;
  readonly #entry: Entry;

  /** @internal */
  constructor(scope: Scope, queue: JobQueue, claim: Claim) {
    super(scope, claim.session);
    this.#queue = queue;
    this.#claim = claim;
    this.#entry = new Entry(claim.job);
    this.id = textOf(claim.id);
    this.key = this.#entry.key;
    this.value = this.#entry.value;
    this.guard = scope.guardOf(createdAt(claim.key, claim.token));
  }

  text(): string {
    return this.#entry.text();
  }

  /** As `Entry.json`. */
  json<T = unknown>(schema?: Schema<unknown, T>): T {
    return this.#entry.json(schema);
  }

  /**
   * Removes the job from the queue. Rejects with `LockLost` if it has returned there. After any other error it
   * returns there, unless it was removed after all.
   */
  async ack(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const ack = operationOf(this.#queue.ack(this.#claim, checkTimeout(options.timeoutMs)));
    try {
      await promiseOf(ack, options.signal, true);
    } finally {
      await this.revoke("the job was acknowledged");
    }
  }

  /** Returns the job to its place in the queue, unless it was acknowledged. It never fails. */
  release(): Promise<void> {
    return this.revoke("the job was released");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  override toJSON(): object {
    return { ...super.toJSON(), value: this.text() };
  }
}
