/** Runs a handler for each job, and decides after each attempt whether the job is done, delayed or failed. */
import { ClientError, isRecoverable } from "../errors.ts";
import {
  allSettled,
  attempt,
  type Operation,
  operationOf,
  pauseAfter,
  perform,
  race,
  type Task,
  within,
} from "../task.ts";
import type { Claim } from "./claim.ts";
import type { Consumers } from "./consumers.ts";
import { Flag } from "./flag.ts";
import type { JobQueue } from "./job-queue.ts";
import type { Note } from "./layout.ts";

/** What a handler has thrown. */
export type Thrown = { readonly cause: unknown };

export type WorkPlan = {
  readonly concurrency: number;
  readonly attempts: number;
  /** Returns the delay after a failed attempt. */
  readonly backoffMs: (attempt: number) => number;
  /** The limit for one attempt, which may be infinite. */
  readonly timeoutMs: number;
  /** The TTL of the claims, in seconds. */
  readonly ttl: number;
  readonly handle: (claim: Claim) => Operation<Thrown | undefined>;
  /** Gets the cause of each failed attempt with its claim, and each error that the worker outlasts. */
  readonly onError: (error: unknown, claim?: Claim) => void;
};

const MAX_ERROR_LENGTH = 2_000;
const MAX_CAUSES = 8;
const NO_RESULT =
  "the last attempt ended without a result: its worker died, lost or released the job, or could not write";
/** These need a change to the program or to its user, unlike a full cluster or a restore in progress. */
const FATAL: readonly string[] = ["Closed", "PermissionDenied", "Unauthenticated", "AuthFailed", "InvalidArgument"];

export class QueueWorker {
  readonly #queue: JobQueue;
  readonly #consumers: Consumers;
  readonly #plan: WorkPlan;
  readonly #stopping = new Flag();

  constructor(queue: JobQueue, consumers: Consumers, plan: WorkPlan) {
    this.#queue = queue;
    this.#consumers = consumers;
    this.#plan = plan;
  }

  /** Ends after `stop` or a fatal error, when the running jobs are finished. */
  *run(): Task<void> {
    const results = yield* allSettled(Array.from({ length: this.#plan.concurrency }, () => this.#runSlot()));
    yield* this.#consumers.tidy(this.#queue, this.#plan.ttl);
    for (const { error } of results) if (error) throw error;
  }

  stop(): void {
    this.#stopping.raise();
  }

  *#runSlot(): Task<void> {
    const stopped = this.#stopping.raised;
    let lastRevoked: Operation<undefined> | undefined;
    try {
      for (let failures = 0; !this.#stopping.isRaised; ) {
        const taken = yield* attempt(race(stopped, this.#consumers.take(this.#queue, this.#plan.ttl)));
        if (taken.error === undefined) {
          failures = 0;
          if (taken.value === undefined) break;
          const revoked = yield* this.#process(taken.value);
          if (lastRevoked !== undefined) yield* perform(lastRevoked);
          lastRevoked = revoked;
        } else if (FATAL.includes(taken.error.code)) throw taken.error;
        else {
          this.#plan.onError(taken.error);
          yield* perform(race(stopped, pauseAfter(this.#queue.rpc.host, taken.error, failures++)));
        }
      }
      if (lastRevoked !== undefined) yield* perform(lastRevoked);
    } finally {
      this.stop();
    }
  }

  /** Returns the pending revocation of a finished job's lease, for which the next job need not wait. */
  *#process(claim: Claim): Task<Operation<undefined> | undefined> {
    const ended = new ClientError("Closed", "the attempt is over");
    try {
      const { error } = yield* attempt(operationOf(this.#attempt(claim)));
      if (error !== undefined) this.#plan.onError(error, claim);
      if (claim.isAcked) return claim.close(ended);
      // A job whose result cannot be stored returns only when its lease expires, so that it does not block the others.
      if (error === undefined || error.code === "LockLost") yield* perform(claim.close(ended));
      return undefined;
    } finally {
      claim.session.stop(ended);
    }
  }

  *#attempt(claim: Claim): Task<void> {
    const { attempts, onError, backoffMs } = this.#plan;
    if (claim.attempt > attempts) {
      onError(new ClientError("LockLost", NO_RESULT), claim);
      return yield* this.#store(claim, () => claim.fail({ attempts: claim.attempt - 1, error: NO_RESULT }));
    }
    const thrown = yield* this.#handle(claim);
    if (thrown === undefined) return yield* this.#store(claim, () => claim.ack());
    onError(thrown.cause, claim);
    if (claim.isAcked) return;
    const note: Note = { attempts: claim.attempt, error: textOf(thrown.cause) };
    if (claim.attempt === attempts) return yield* this.#store(claim, () => claim.fail(note));
    const delayMs = backoffMs(claim.attempt);
    if (delayMs > 0) yield* this.#store(claim, () => claim.postpone(note, delayMs));
  }

  *#handle(claim: Claim): Task<Thrown | undefined> {
    const { handle, timeoutMs } = this.#plan;
    const late = (): ClientError => new ClientError("Timeout", `the job did not end within ${timeoutMs} ms`);
    const result = yield* attempt(within(this.#queue.rpc.host, timeoutMs, handle(claim), late));
    if (result.error !== undefined) {
      claim.session.stop(result.error);
      return { cause: result.error };
    }
    if (result.value !== undefined || claim.isAcked || claim.session.isAlive) return result.value;
    // A handler that returns after its signal has fired may have left its work undone.
    return { cause: (yield* attempt(claim.session.ended)).error };
  }

  /** Repeats a write through an outage, after which the cluster extends the lease. After `stop` it tries for a TTL. */
  *#store(claim: Claim, write: () => Task<void>): Task<void> {
    for (let failures = 0; ; failures++) {
      const { error } = yield* attempt(operationOf(write()));
      if (error === undefined) return;
      if (!isRecoverable(error) || (this.#stopping.isRaised && !claim.session.isAlive)) throw error;
      yield* perform(pauseAfter(this.#queue.rpc.host, error, failures));
    }
  }
}

/** A handler can throw anything, even an object that has no text. */
function textOf(cause: unknown): string {
  try {
    return withCauses(cause).map(lineOf).join("\ncaused by ").slice(0, MAX_ERROR_LENGTH);
  } catch {
    return "the handler threw a value that cannot be printed";
  }
}

/** The error of `fetch`, and an `AggregateError`, say what went wrong only in their causes. */
function withCauses(thrown: unknown): unknown[] {
  const all = new Set([thrown]);
  for (const error of all) {
    if (!(error instanceof Error) || error instanceof ClientError) continue;
    for (const cause of [error.cause, ...(error instanceof AggregateError ? error.errors : [])])
      if (cause !== undefined && all.size <= MAX_CAUSES) all.add(cause);
  }
  return [...all];
}

function lineOf(error: unknown): string {
  const text = String(error);
  try {
    return text === "[object Object]" ? JSON.stringify(error) : text;
  } catch {
    return text;
  }
}
