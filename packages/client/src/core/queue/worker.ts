/** Runs a handler for each job, and decides after each attempt whether the job is done, delayed or failed. */
import { asClientError, ClientError, isRecoverable, underlying } from "../errors.ts";
import { REVOKE_TIMEOUT_MS } from "../session.ts";
import {
  allSettled,
  attempt,
  delay,
  ignore,
  type Operation,
  operationOf,
  pauseAfter,
  perform,
  type Result,
  race,
  type Task,
  within,
} from "../task.ts";
import { type Claim, type Move, postponement } from "./claim.ts";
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
  /** The timeout of one attempt, which may be infinite. */
  readonly timeoutMs: number;
  readonly handle: (claim: Claim) => Operation<Thrown | undefined>;
  /** Receives the cause of each failed attempt, with its claim. Other non-fatal errors are passed without a claim. */
  readonly onError: (error: unknown, claim?: Claim) => void;
};

/** How an attempt has ended if the worker was interrupted: the handler has stopped in time, or it is still running. */
type Interrupted = "stopped" | "running";

/** A handler has this long to end after the worker's interruption has fired its signal. */
const STOP_MS = 3_000;
const NO_RESULT =
  "the last attempt ended without a result: its worker died, lost or released the job, or could not write";
/** A cluster refuses writes with these codes until its alarm ends. */
const ALARMS: readonly string[] = ["NoSpace", "Corrupt"];

export class QueueWorker {
  readonly #queue: JobQueue;
  readonly #consumers: Consumers;
  readonly #plan: WorkPlan;
  /**
   * The abort reason for all finished attempts. It is shared, because creating an error takes longer than running a
   * short job.
   */
  readonly #over = new ClientError("Closed", "the attempt is over");
  readonly #stopping = new Flag();
  readonly #interrupted = new Flag();
  #releasesRunning = false;

  constructor(queue: JobQueue, consumers: Consumers, plan: WorkPlan) {
    this.#queue = queue;
    this.#consumers = consumers;
    this.#plan = plan;
  }

  /** Processes jobs until `stop` is called or a fatal error occurs, and then waits for the running jobs. */
  *run(): Task<void> {
    if (!this.#stopping.isRaised) yield* perform(race(operationOf(this.#work()), operationOf(this.#awaitLimit())));
  }

  stop(): void {
    this.#stopping.raise();
  }

  /**
   * Stops, and fires the signals of the running jobs. A job whose handler then ends returns to the queue, and its
   * attempt does not count.
   * @param releasesRunning whether the other jobs return too. Otherwise their claims are left to expire.
   */
  interrupt(releasesRunning: boolean): void {
    this.#releasesRunning ||= releasesRunning;
    this.stop();
    this.#interrupted.raise();
  }

  /** After an interruption, the worker ends in a limited time even if the cluster is unreachable. */
  *#awaitLimit(): Task<void> {
    yield* perform(this.#interrupted.raised);
    yield* perform(delay(this.#queue.rpc.host, STOP_MS + REVOKE_TIMEOUT_MS));
  }

  *#work(): Task<void> {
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

  *#runSlot(consumer: Consumer): Task<void> {
    const take = race(this.#stopping.raised, consumer.take(false));
    // The previous job's lease is revoked in the background, so that the next job need not wait for that.
    let lastClosed: Task<void> | undefined;
    try {
      for (let claim = yield* perform(take); claim !== undefined;) {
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

  /** Runs one job and stores the result. Returns the next job if it was claimed together with the acknowledgement. */
  *#process(consumer: Consumer, claim: Claim): Task<Claim | undefined> {
    let next: Claim | undefined;
    try {
      const move = yield* this.#attempt(claim);
      if (move === "running") {
        if (this.#releasesRunning) yield* claim.session.close(this.#over);
        return undefined;
      }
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
      // Close the claim only if the job is already lost. After any other error, the claim is left to expire. A job that
      // was released at once would be taken again and again, and would block the jobs after it.
      if (error.code === "LockLost") yield* claim.session.close(this.#over);
    } finally {
      claim.session.stop(this.#over);
      if (!claim.isAcked) consumer.claimer.requireOrder();
      if (claim.isSuspect) this.#consumers.noSuspect.raise();
    }
    return next;
  }

  /** Runs one attempt. Returns how to delay or fail the job, or undefined if the job is done. */
  *#attempt(claim: Claim): Task<Move | "running" | undefined> {
    const { attempts, onError, backoffMs } = this.#plan;
    if (claim.attempt > attempts) {
      onError(new ClientError("LockLost", NO_RESULT), claim);
      return { note: { attempts: claim.attempt - 1, error: NO_RESULT } };
    }
    const ending = this.#interrupted.isRaised ? "stopped" : yield* this.#handle(claim);
    const { decision } = claim;
    if (typeof ending === "string" && !claim.isAcked && decision === undefined)
      return ending === "running" ? ending : postponement(claim, 0);
    const thrown = typeof ending === "string" ? undefined : ending;
    const failure = thrown ?? (decision?.delayMs === undefined ? decision : undefined);
    if (failure !== undefined) onError(failure.cause, claim);
    if (claim.isAcked) return undefined;
    if (decision !== undefined || thrown === undefined) return decision;
    const note: Note = { attempts: claim.attempt, error: errorTextOf(thrown.cause) };
    return claim.attempt === attempts ? { note } : { note, delayMs: backoffMs(claim.attempt) };
  }

  *#handle(claim: Claim): Task<Thrown | Interrupted | undefined> {
    const { handle, timeoutMs } = this.#plan;
    const late = (): ClientError => new ClientError("Timeout", `the job did not end within ${timeoutMs} ms`);
    const handler = within(this.#queue.rpc.host, timeoutMs, handle(claim), late);
    let isInterrupted = false;
    const giveUp: Operation<"running"> = (done) => {
      let cancelTimer = ignore;
      const cancelWait = this.#interrupted.raised(() => {
        isInterrupted = claim.session.isAlive;
        claim.session.timeOut(new ClientError("Closed", "the worker is closing"));
        cancelTimer = this.#queue.rpc.host.after(STOP_MS, () => done({ value: "running" }));
      });
      return () => {
        cancelWait();
        cancelTimer();
      };
    };
    const result = yield* attempt(race<Thrown | "running" | undefined>(handler, giveUp));
    if (result.error !== undefined) {
      claim.session.timeOut(result.error);
      return { cause: result.error };
    }
    if (isInterrupted && result.value !== "running") return "stopped";
    if (result.value !== undefined || claim.isAcked || claim.decision || claim.session.isAlive) return result.value;
    // The handler returned after its abort signal had fired, so its work may be incomplete. Count that as a failure.
    return { cause: (yield* attempt(claim.session.ended)).error };
  }

  /** Stores a job's result, and retries during an outage. During an alarm it retries until the worker is stopped. */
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

  /**
   * Returns true if the worker should keep trying to store a result. A claim that seems lost may still exist, because
   * the cluster extends leases after an outage. So the worker gives up on such a claim only when the worker is
   * stopping.
   */
  #mayRetry({ session }: Claim): boolean {
    return session.isKept || !this.#stopping.isRaised;
  }
}
