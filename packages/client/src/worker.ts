/** Validates the options of `queue.work`, and adapts the user's async functions to the core's `QueueWorker`. */
/// <reference lib="esnext.disposable" preserve="true" />
import { checkOptions, checkWhole, describe } from "./bytes.ts";
import { MAX_PENDING_CALLS } from "./core/call-window.ts";
import { type ClientError, invalidArgument } from "./core/errors.ts";
import type { Claim } from "./core/queue/claim.ts";
import type { Consumers } from "./core/queue/consumers.ts";
import type { JobQueue } from "./core/queue/job-queue.ts";
import { QueueWorker, type WorkPlan } from "./core/queue/worker.ts";
import { DONE, ignore } from "./core/task.ts";
import { Job } from "./job.ts";
import { checkDelay } from "./job-op.ts";
import { DEFAULT_TTL } from "./lock.ts";
import { checkSignal, checkTimeout, onAbort, type Scope } from "./scope.ts";

export type WorkOptions = {
  /** How many jobs run at once. Default: 1. */
  readonly concurrency?: number | undefined;
  /** A job fails for good after this many attempts, which may be `Infinity`. Default: 5. */
  readonly attempts?: number | undefined;
  /**
   * The delay in milliseconds before the first retry. It doubles with each further retry, up to an hour. It can also be
   * a function that gets the number of the failed attempt and returns the delay. Default: 1000.
   */
  readonly backoff?: number | ((attempt: number) => number) | undefined;
  /** An attempt fails after this time, and its `job.signal` fires. By default there is no limit. */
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
  /** Receives the cause of each failed attempt, with its job. Errors that only delay the worker come without a job. */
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
  readonly #worker: QueueWorker;

  /** @internal */
  constructor(scope: Scope, { queue, consumers }: Source, handler: (job: Job) => unknown, options: WorkOptions) {
    const worker = new QueueWorker(queue, consumers, planOf(scope, handler, options));
    this.#worker = worker;
    if (checkSignal(options.signal)?.aborted === true) worker.stop();
    const forget = onAbort(options.signal, () => worker.stop());
    this.closed = scope
      .run(worker.run(), undefined)
      .catch((error: ClientError) => (error.code === "Closed" ? undefined : Promise.reject(error)))
      .finally(forget);
  }

  /** Takes no more jobs, and waits until the running ones are finished. */
  close(): Promise<void> {
    this.#worker.stop();
    return this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function planOf(scope: Scope, handler: (job: Job) => unknown, options: WorkOptions): WorkPlan {
  checkOptions(options, OPTIONS);
  const { concurrency = 1, attempts = DEFAULT_ATTEMPTS, backoff = DEFAULT_BACKOFF_MS, onError = ignore } = options;
  for (const [name, given] of Object.entries({ "the handler": handler, onError }))
    if (typeof given !== "function") throw invalidArgument(`${name} must be a function, not ${describe(given)}`);
  if (checkWhole(concurrency, "concurrency", 1) > MAX_PENDING_CALLS)
    throw invalidArgument(`concurrency must be at most ${MAX_PENDING_CALLS}`);
  const { sharedLease = false } = options;
  if (typeof sharedLease !== "boolean")
    throw invalidArgument(`sharedLease must be true or false, not ${describe(sharedLease)}`);
  const jobOf = (claim: Claim): Job => {
    const job = claim.publicJob instanceof Job ? claim.publicJob : new Job(scope, claim);
    claim.publicJob = job;
    return job;
  };
  return {
    concurrency,
    attempts: attempts === Number.POSITIVE_INFINITY ? attempts : checkWhole(attempts, "attempts", 1),
    backoffMs: backoffOf(backoff),
    timeoutMs: checkTimeout(options.timeoutMs) ?? Number.POSITIVE_INFINITY,
    ttl: checkWhole(options.ttl, "ttl", 1) ?? DEFAULT_TTL,
    sharedLease,
    // The user's functions run in microtasks. That keeps them from re-entering the connection's code, and keeps their
    // exceptions out of that code.
    onError: (error, claim) => queueMicrotask(() => onError(error, claim && jobOf(claim))),
    handle: (claim) => (done) => {
      let end = done;
      Promise.resolve(jobOf(claim))
        .then(handler)
        .then(
          () => end(DONE),
          (cause: unknown) => end({ value: { cause } }),
        );
      return () => {
        end = ignore;
      };
    },
  };
}

function backoffOf(backoff: NonNullable<WorkOptions["backoff"]>): WorkPlan["backoffMs"] {
  if (typeof backoff === "function") return (attempt) => checkDelay(backoff(attempt), "the result of backoff");
  const firstMs = checkDelay(backoff, "backoff");
  return (attempt) => Math.max(firstMs, Math.min(MAX_BACKOFF_MS, firstMs * 2 ** Math.min(MAX_DOUBLINGS, attempt - 1)));
}
