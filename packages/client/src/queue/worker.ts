/** Validates the options of `queue.work`, and adapts the user's async functions to the core's `QueueWorker`. */
/// <reference lib="esnext.disposable" preserve="true" />
import { checkFunction, checkOptions, checkTimeout, checkWhole, describe } from "../bytes.ts";
import { MAX_PENDING_CALLS } from "../core/calls/call-window.ts";
import { type ClientError, invalidArgument } from "../core/errors.ts";
import type { Claim } from "../core/queue/claim.ts";
import type { Consumers } from "../core/queue/consumers.ts";
import type { JobQueue } from "../core/queue/job-queue.ts";
import { QueueWorker, type Thrown, type WorkPlan } from "../core/queue/worker.ts";
import { delay, ignore } from "../core/task.ts";
import { DEFAULT_TTL } from "../lock.ts";
import { bound, currentContext, detached } from "../observe/context.ts";
import type { EndJob } from "../observe/tracing.ts";
import { checkSignal, onAbort, type Scope } from "../scope.ts";
import { Job } from "./job.ts";
import { checkDelay } from "./job-op.ts";

export type WorkOptions = {
  /** How many jobs run at once. Default: 1. */
  readonly concurrency?: number | undefined;
  /** A job fails for good after this many attempts, which may be `Infinity`. Default: 5. */
  readonly attempts?: number | undefined;
  /**
   * The delay in milliseconds before the first retry. It doubles with each further retry, up to an hour. It can also be
   * a function that gets the number of the failed attempt and returns the delay. If that function fails, the job
   * returns within `ttl`. With 0, a failed job returns at once to the front of the queue. Default: 1000.
   */
  readonly backoff?: number | ((attempt: number) => number) | undefined;
  /**
   * An attempt fails after this time, and its `job.signal` fires. The next job starts even if the handler is still
   * running, and `job.guard` holds until the failure is stored. By default there is no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** If the worker dies, its jobs return to the queue after this many seconds. Default: 10. */
  readonly ttl?: number | undefined;
  /**
   * All jobs use one lease, and `job.lease` and `job.detach` throw. That saves two writes for a job that arrives at an
   * idle worker, fails, or is acknowledged by its handler. Default: false.
   */
  readonly sharedLease?: boolean | undefined;
  /** Closes the worker. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Receives the cause of each attempt that fails, is released, or whose result cannot be stored. The job has no
   * `data`, because it may not fit the schema. Errors that only delay the worker come without a job. An exception in
   * this function is uncaught.
   */
  readonly onError?: ((error: unknown, job: Job | undefined) => void) | undefined;
};

type Source = { readonly queue: JobQueue; readonly consumers: Consumers };

const OPTIONS = ["concurrency", "attempts", "backoff", "timeoutMs", "ttl", "sharedLease", "signal", "onError"] as const;
const DEFAULT_ATTEMPTS = 5;
const DEFAULT_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 3_600_000;
const MAX_DOUBLINGS = 32;

export class Worker {
  /** Resolves when the worker or its client is closed. Rejects after a fatal error, such as a missing permission. */
  readonly closed: Promise<void>;
  readonly #scope: Scope;
  readonly #worker: QueueWorker;

  /** @internal */
  constructor(scope: Scope, { queue, consumers }: Source, handler: (job: Job) => unknown, options: WorkOptions) {
    const worker = new QueueWorker(queue, consumers, planOf(scope, handler, options));
    this.#scope = scope;
    this.#worker = worker;
    if (checkSignal(options.signal)?.aborted === true) worker.stop();
    const forgetSignal = onAbort(options.signal, () => worker.stop());
    const ended = detached(() => scope.run(worker.run(), undefined));
    const forget = scope.shared.workers.add(() => {
      worker.interrupt(true);
      return ended.catch(ignore);
    });
    this.closed = ended
      .catch((error: ClientError) => (error.code === "Closed" ? undefined : Promise.reject(error)))
      .finally(() => {
        forgetSignal?.();
        forget();
      });
  }

  /**
   * Takes no more jobs, and waits until the running ones are finished. After `timeoutMs`, which may be 0, it fires
   * their signals. A job whose handler ends within 3 more seconds returns to the queue, and its attempt does not count.
   */
  close(options: { readonly timeoutMs?: number | undefined } = {}): Promise<void> {
    checkOptions(options, ["timeoutMs"]);
    const { timeoutMs = Number.POSITIVE_INFINITY } = options;
    const deadline = delay(this.#scope.rpc.host, timeoutMs === 0 ? 0 : checkTimeout(timeoutMs));
    this.#worker.stop();
    const cancel = deadline(() => this.#worker.interrupt(false));
    this.closed.then(cancel, cancel);
    return this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function planOf(scope: Scope, handler: (job: Job) => unknown, options: WorkOptions): WorkPlan {
  checkOptions(options, OPTIONS);
  const { concurrency = 1, attempts = DEFAULT_ATTEMPTS, backoff = DEFAULT_BACKOFF_MS, onError = ignore } = options;
  checkFunction(onError, "onError");
  if (checkWhole(concurrency, "concurrency", 1) > MAX_PENDING_CALLS)
    throw invalidArgument(`concurrency must be at most ${MAX_PENDING_CALLS}`);
  const { sharedLease = false } = options;
  if (typeof sharedLease !== "boolean")
    throw invalidArgument(`sharedLease must be true or false, not ${describe(sharedLease)}`);
  const { tracing } = scope.shared;
  const enter = currentContext();
  const jobOf = (claim: Claim): Job => {
    const job = claim.publicJob instanceof Job ? claim.publicJob : new Job(scope, claim);
    claim.publicJob = job;
    return job;
  };
  return {
    concurrency,
    attempts: attempts === Number.POSITIVE_INFINITY ? attempts : checkWhole(attempts, "attempts", 1),
    backoffMs: bound(backoffOf(backoff)),
    timeoutMs: checkTimeout(options.timeoutMs) ?? Number.POSITIVE_INFINITY,
    ttl: checkWhole(options.ttl, "ttl", 1) ?? DEFAULT_TTL,
    sharedLease,
    // The user's functions run in microtasks. That keeps them from re-entering the connection's code, and keeps their
    // exceptions out of that code.
    onError: (error, claim) => queueMicrotask(() => enter(() => onError(error, claim && jobOf(claim)))),
    handle: (claim) => (done) => {
      const job = jobOf(claim);
      let [end, report]: [typeof done, EndJob] = [done, ignore];
      const finish = (thrown: Thrown | undefined): void => {
        report(outcomeOf(claim, thrown));
        report = ignore;
        end({ value: thrown });
      };
      const start = async (traced: EndJob): Promise<unknown> => {
        report = traced;
        return handler(job);
      };
      Promise.resolve()
        .then(() => enter(() => (tracing === undefined ? handler(job) : tracing.job(claim.queue, job, start))))
        .then(
          () => finish(undefined),
          (cause: unknown) => finish({ cause }),
        );
      return () => {
        report("interrupted");
        [end, report] = [ignore, ignore];
      };
    },
  };
}

function outcomeOf({ isAcked, decision, session }: Claim, thrown: Thrown | undefined): Parameters<EndJob>[0] {
  if (decision !== undefined) return decision.delayMs === undefined ? "failed" : "postponed";
  if (isAcked) return "ok";
  if (!session.isAlive) return "interrupted";
  return thrown === undefined ? "ok" : "failed";
}

function backoffOf(backoff: NonNullable<WorkOptions["backoff"]>): WorkPlan["backoffMs"] {
  if (typeof backoff === "function") return (attempt) => checkDelay(backoff(attempt), "the result of backoff");
  const firstMs = checkDelay(backoff, "backoff");
  return (attempt) => Math.max(firstMs, Math.min(MAX_BACKOFF_MS, firstMs * 2 ** Math.min(MAX_DOUBLINGS, attempt - 1)));
}
