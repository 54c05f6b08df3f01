/**
 * Sequential logic without promises, so that it runs in the simulator. An operation ends with a callback. A task is a
 * generator that yields operations, and reads like an async function:
 *
 *     const response = yield* perform(rpc.call(KVService.range, request));
 *
 * Cancelling a task runs its `finally` blocks, which must not yield. The runner is in base/src/task.ts. In the client,
 * whatever a task throws becomes a `ClientError` in its result.
 */
import { type Cancel, TaskRun } from "@quorate/base";
import { Callbacks } from "./callbacks.ts";
import { asClientError, type ClientError, isTransient } from "./errors.ts";
import type { Operation, Result } from "./operation.ts";
import type { Host } from "./ports.ts";

export type { Operation, Result };

export type Task<T> = Generator<Operation<unknown>, T, Result<unknown>>;

export const DONE: Result<undefined> = { value: undefined };

const FIRST_BACKOFF_MS = 20;
const MAX_BACKOFF_MS = 500;
export const MAX_REFUSAL_BACKOFF_MS: number = 5_000;
const MAX_CONFLICT_BACKOFF_MS = 200;

export function ignore(): void {}

/** Waits for an operation and returns its result. */
export function* attempt<T>(operation: Operation<T>): Task<Result<T>> {
  return (yield operation) as Result<T>;
}

/** Waits for an operation, and returns its value or throws its error. */
export function* perform<T>(operation: Operation<T>): Task<T> {
  const result = (yield operation) as Result<T>;
  if (result.error !== undefined) throw result.error;
  return result.value;
}

/** Wraps a task as an operation, which can be started only once. */
export function operationOf<T>(task: Task<T>): Operation<T> {
  return (done) => {
    const run = new TaskRun(task, done, asClientError);
    run.resume(DONE);
    return () => run.cancel();
  };
}

/** Runs the operations concurrently. The first to finish gives the result, and the others are cancelled. */
export function race<T>(...operations: readonly Operation<T>[]): Operation<T> {
  return (done) => {
    const cancels: Cancel[] = [];
    let isOver = false;
    const cancel = (): void => {
      isOver = true;
      for (const one of cancels.splice(0)) one();
    };
    for (const operation of operations) {
      if (isOver) break;
      const cancelOne = operation((result) => {
        if (isOver) return;
        cancel();
        done(result);
      });
      // Starting this operation may have finished the race synchronously, before `cancelOne` was stored.
      if (isOver) cancelOne();
      else cancels.push(cancelOne);
    }
    return cancel;
  };
}

/** Runs the tasks at the same time, and returns their results in order when all have ended. */
export function allSettled<T>(tasks: readonly Task<T>[]): Task<Result<T>[]> {
  return perform((done) => {
    const results: Result<T>[] = [];
    let running = tasks.length;
    if (running === 0) done({ value: results });
    const cancels = tasks.map((task, i) =>
      operationOf(task)((result) => {
        results[i] = result;
        if (--running === 0) done({ value: results });
      }),
    );
    return () => {
      for (const cancel of cancels) cancel();
    };
  });
}

/** Waits for `ms` milliseconds, or forever if `ms` is infinite. */
export function delay(host: Host, ms: number): Operation<undefined> {
  return (done) => (Number.isFinite(ms) ? host.after(ms, () => done(DONE)) : ignore);
}

/** Adds a timeout: after `ms`, the operation is cancelled and fails with the error that `late` returns. */
export function within<T>(host: Host, ms: number, operation: Operation<T>, late: () => ClientError): Operation<T> {
  return race(operation, (done) => delay(host, ms)(() => done({ error: late() })));
}

/** Returns an exponential backoff for this number of failures, with jitter so that clients do not retry together. */
export function backoffMs(host: Host, failures: number, maxMs: number = MAX_BACKOFF_MS): number {
  const ms = Math.min(maxMs, FIRST_BACKOFF_MS * 2 ** failures);
  return ms / 2 + host.random.below(ms / 2);
}

/**
 * Waits before a retry. The backoff has a higher limit if the error is not transient, because such retries can be
 * expensive: a member computes a hash for each wrong password.
 */
export function pauseAfter(host: Host, error: ClientError, failures: number): Operation<undefined> {
  return delay(host, backoffMs(host, failures, isTransient(error) ? MAX_BACKOFF_MS : MAX_REFUSAL_BACKOFF_MS));
}

/** The pause after repeated conflicts with other clients. */
export function pauseAfterConflicts(host: Host, conflicts: number): Operation<undefined> {
  return delay(host, backoffMs(host, conflicts - 1, MAX_CONFLICT_BACKOFF_MS));
}

/** Operations that wait for the same event. */
export class Waiters<T = undefined> {
  readonly #waiting = new Callbacks<(result: Result<T>) => void>();

  readonly next: Operation<T> = (done) => this.#waiting.add(done);

  /** Completes all operations that are waiting now. An operation that starts waiting meanwhile gets the next event. */
  wake(result: Result<T>): void {
    this.#waiting.takeEach((done) => done(result));
  }
}
