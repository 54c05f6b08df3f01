/** Runs a handler for each job, and decides after each attempt whether the job is done, delayed or failed. */
import { asClientError, ClientError, isRecoverable } from "../errors.ts";
import {
  allSettled,
  attempt,
  type Operation,
  operationOf,
  pauseAfter,
  perform,
  type Result,
  race,
  type Task,
  within,
} from "../task.ts";
import type { Claim, Move } from "./claim.ts";
import type { Consumer } from "./consumer.ts";
import type { Consumers } from "./consumers.ts";
import { errorTextOf } from "./error-text.ts";
import { Flag } from "./flag.ts";
import type { JobQueue } from "./job-queue.ts";
import type { Note } from "./layout.ts";
import type { LeasePlan } from "./leases.ts";
import { Slots } from "./slots.ts";

/** What a handler has thrown. */
export type Thrown = { readonly cause: unknown };

export type WorkPlan = LeasePlan & {
  readonly concurrency: number;
  readonly attempts: number;
  /** Returns the delay after a failed attempt. */
  readonly backoffMs: (attempt: number) => number;
  /** The limit for one attempt, which may be infinite. */
  readonly timeoutMs: number;
  readonly handle: (claim: Claim) => Operation<Thrown | undefined>;
  /** Gets the cause of each failed attempt with its claim, and each error that the worker outlasts. */
  readonly onError: (error: unknown, claim?: Claim) => void;
};

const NO_RESULT =
  "the last attempt ended without a result: its worker died, lost or released the job, or could not write";
/** These need a change to the program or to its user, unlike a full cluster or a restore in progress. */
const FATAL: readonly string[] = ["Closed", "PermissionDenied", "Unauthenticated", "AuthFailed", "InvalidArgument"];

export class QueueWorker {
  readonly #queue: JobQueue;
  readonly #consumers: Consumers;
  readonly #plan: WorkPlan;
  readonly #slots: Slots;
  /** The reason of every signal that fires after an attempt. A new error for each would cost more than the job. */
  readonly #over = new ClientError("Closed", "the attempt is over");
  readonly #stopping = new Flag();

  constructor(queue: JobQueue, consumers: Consumers, plan: WorkPlan) {
    this.#queue = queue;
    this.#consumers = consumers;
    this.#plan = plan;
    this.#slots = new Slots(plan.attempts);
  }

  /** Ends after `stop` or a fatal error, when the running jobs are finished. */
  *run(): Task<void> {
    if (this.#stopping.isRaised) return;
    const consumer = this.#consumers.of(this.#queue, this.#plan);
    const remove = consumer.addWorker();
    let results: Result<void>[];
    try {
      results = yield* allSettled(Array.from({ length: this.#plan.concurrency }, () => this.#runSlot(consumer)));
    } finally {
      remove();
    }
    yield* consumer.tidy();
    for (const { error } of results) if (error) throw error;
  }

  stop(): void {
    this.#slots.isClosed = true;
    this.#stopping.raise();
  }

  *#runSlot(consumer: Consumer): Task<void> {
    // The next job need not wait for the revocation of the last one's lease.
    let lastClosed: Operation<undefined> | undefined;
    try {
      for (let claim = yield* this.#take(consumer); claim !== undefined; ) {
        const next: Claim | undefined = yield* this.#process(consumer, claim);
        if (lastClosed !== undefined) yield* perform(lastClosed);
        lastClosed = claim.isAcked ? claim.close(this.#over) : undefined;
        claim = next ?? (yield* this.#take(consumer));
      }
      if (lastClosed !== undefined) yield* perform(lastClosed);
    } finally {
      this.stop();
    }
  }

  /** Returns undefined once the worker is stopping. */
  *#take(consumer: Consumer): Task<Claim | undefined> {
    const stopped = this.#stopping.raised;
    for (let failures = 0; ; failures++) {
      const taken = yield* attempt(race(stopped, consumer.take(false, this.#slots)));
      if (taken.error === undefined) return taken.value;
      if (FATAL.includes(taken.error.code)) throw taken.error;
      this.#plan.onError(taken.error);
      yield* perform(race(stopped, pauseAfter(this.#queue.rpc.host, taken.error, failures)));
    }
  }

  /** Returns the next job, if the acknowledgement has claimed one. */
  *#process(consumer: Consumer, claim: Claim): Task<Claim | undefined> {
    let next: Claim | undefined;
    let move: Move | undefined;
    try {
      try {
        move = yield* this.#attempt(claim);
        if (move !== undefined) yield* this.#store(claim, () => claim.move(move!));
        else if (!claim.isAcked) {
          const combined = yield* attempt(consumer.acks.finish(claim, this.#slots));
          if (combined.error === undefined) next = combined.value;
          else if (this.#hasGivenUp(claim)) throw combined.error;
          if (!claim.isAcked) yield* this.#store(claim, () => claim.ack());
        }
      } catch (cause) {
        const error = asClientError(cause);
        this.#plan.onError(error, claim);
        // A job whose result cannot be stored returns only after its TTL, so that it does not block the others.
        if (!claim.isAcked && error.code !== "LockLost" && move?.delayMs !== 0) return next;
      }
      const closed = claim.close(this.#over);
      if (!claim.isAcked) yield* perform(closed);
      if (!claim.isAcked && (move?.delayMs === 0 || !claim.isMoved)) consumer.noteReturn();
      return next;
    } finally {
      claim.session.stop(this.#over);
      this.#slots.leave();
    }
  }

  /** Returns undefined if the job is done. */
  *#attempt(claim: Claim): Task<Move | undefined> {
    const { attempts, onError, backoffMs } = this.#plan;
    if (claim.attempt > attempts) {
      onError(new ClientError("LockLost", NO_RESULT), claim);
      return { note: { attempts: claim.attempt - 1, error: NO_RESULT } };
    }
    const thrown = yield* this.#handle(claim);
    const { decision } = claim;
    const failure = thrown ?? (decision?.delayMs === undefined ? decision : undefined);
    if (failure !== undefined) onError(failure.cause, claim);
    if (claim.isAcked) return undefined;
    if (decision !== undefined || thrown === undefined) return decision;
    const note: Note = { attempts: claim.attempt, error: errorTextOf(thrown.cause) };
    return claim.attempt === attempts ? { note } : { note, delayMs: backoffMs(claim.attempt) };
  }

  *#handle(claim: Claim): Task<Thrown | undefined> {
    const { handle, timeoutMs } = this.#plan;
    const late = (): ClientError => new ClientError("Timeout", `the job did not end within ${timeoutMs} ms`);
    const result = yield* attempt(within(this.#queue.rpc.host, timeoutMs, handle(claim), late));
    if (result.error !== undefined) {
      claim.session.stop(result.error);
      return { cause: result.error };
    }
    if (result.value !== undefined || claim.isAcked || claim.decision || claim.session.isAlive) return result.value;
    // A handler that returns after its signal has fired may have left its work undone.
    return { cause: (yield* attempt(claim.session.ended)).error };
  }

  /** Repeats a write through an outage, after which the cluster extends the lease. After `stop` it tries for a TTL. */
  *#store(claim: Claim, write: () => Task<unknown>): Task<void> {
    for (let failures = 0; ; failures++) {
      const { error } = yield* attempt(operationOf(write()));
      if (error === undefined) return;
      if (!isRecoverable(error) || this.#hasGivenUp(claim)) throw error;
      yield* perform(pauseAfter(this.#queue.rpc.host, error, failures));
    }
  }

  #hasGivenUp(claim: Claim): boolean {
    return this.#stopping.isRaised && !claim.session.isAlive;
  }
}
