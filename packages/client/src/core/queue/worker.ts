/** Runs a handler for each job, and decides after each attempt whether the job is done, delayed or failed. */
import { asClientError, ClientError, isRecoverable, underlying } from "../errors.ts";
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
/** A cluster refuses writes with these codes until its alarm ends. */
const ALARMS: readonly string[] = ["NoSpace", "Corrupt"];

export class QueueWorker {
  readonly #queue: JobQueue;
  readonly #consumers: Consumers;
  readonly #plan: WorkPlan;
  /** The reason of every signal that fires after an attempt. A new error for each would cost more than the job. */
  readonly #over = new ClientError("Closed", "the attempt is over");
  readonly #stopping = new Flag();

  constructor(queue: JobQueue, consumers: Consumers, plan: WorkPlan) {
    this.#queue = queue;
    this.#consumers = consumers;
    this.#plan = plan;
  }

  /** Ends after `stop` or a fatal error, when the running jobs are finished. */
  *run(): Task<void> {
    if (this.#stopping.isRaised) return;
    const serves = this.#plan.concurrency === 1 ? "serial workers" : "concurrent workers";
    const consumer = this.#consumers.of(this.#queue, { ...this.#plan, serves });
    const remove = consumer.addWorker((error) => this.#plan.onError(error));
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
    this.#stopping.raise();
  }

  *#runSlot(consumer: Consumer): Task<void> {
    const take = race(this.#stopping.raised, consumer.take(false));
    // The next job need not wait for the revocation of the last one's lease.
    let lastClosed: Task<void> | undefined;
    try {
      for (let claim = yield* perform(take); claim !== undefined; ) {
        const next: Claim | undefined = yield* this.#process(consumer, claim);
        if (lastClosed !== undefined) yield* lastClosed;
        lastClosed = claim.isAcked ? claim.session.close(this.#over) : undefined;
        claim = next ?? (yield* perform(take));
      }
      if (lastClosed !== undefined) yield* lastClosed;
    } finally {
      this.stop();
    }
  }

  /** Returns the next job, if the acknowledgement has claimed one. */
  *#process(consumer: Consumer, claim: Claim): Task<Claim | undefined> {
    let next: Claim | undefined;
    try {
      const move = yield* this.#attempt(claim);
      if (move !== undefined) yield* this.#store(claim, () => claim.move(move));
      else if (!claim.isAcked) {
        const combined = yield* attempt(consumer.acks.finish(claim, () => !this.#stopping.isRaised));
        if (combined.error === undefined) next = combined.value;
        else if (!this.#mayRetry(claim)) throw combined.error;
        else if (isRecoverable(combined.error)) this.#plan.onError(underlying(combined.error));
        if (!claim.isAcked) yield* this.#store(claim, () => claim.ack());
      }
      const closed = claim.session.close(this.#over);
      if (!claim.isAcked) yield* closed;
    } catch (cause) {
      const error = asClientError(cause);
      this.#plan.onError(error, claim);
      // After other errors the claim is abandoned. If the job returned at once, it would block the others.
      if (error.code === "LockLost") yield* claim.session.close(this.#over);
    } finally {
      claim.session.stop(this.#over);
      if (!claim.isAcked) consumer.claimer.requireOrder();
      if (claim.isSuspect) this.#consumers.noSuspect.raise();
    }
    return next;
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
      claim.session.timeOut(result.error);
      return { cause: result.error };
    }
    if (result.value !== undefined || claim.isAcked || claim.decision || claim.session.isAlive) return result.value;
    // A handler that returns after its signal has fired may have left its work undone.
    return { cause: (yield* attempt(claim.session.ended)).error };
  }

  /** Repeats a write through an outage, and through an alarm until the worker is stopped. */
  *#store(claim: Claim, write: () => Task<unknown>): Task<void> {
    for (let failures = 0; ; failures++) {
      const { error } = yield* attempt(operationOf(write()));
      if (error === undefined) return;
      const awaitsAlarm = ALARMS.includes(error.reason) && !this.#stopping.isRaised;
      if (!awaitsAlarm && !(isRecoverable(error) && this.#mayRetry(claim))) throw error;
      if (failures === 0) this.#plan.onError(underlying(error));
      const pause = pauseAfter(this.#queue.rpc.host, error, failures);
      yield* perform(awaitsAlarm ? race(this.#stopping.raised, pause) : pause);
    }
  }

  /** The cluster extends the lease after an outage, so only a worker that is stopping gives up with the lease. */
  #mayRetry({ session }: Claim): boolean {
    return session.isKept || !this.#stopping.isRaised;
  }
}
