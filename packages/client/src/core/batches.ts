/**
 * Batches one client's concurrent calls for the same key or queue. Only one request is in flight at a time, and the
 * calls that arrive meanwhile are combined, in order, into the next request. A lone call is not delayed.
 */
import type { Cancel } from "@quorate/base";
import { KeyMap } from "@quorate/base";
import { MAX_PENDING_CALLS, overloaded } from "./calls/call-window.ts";
import { timedOut } from "./calls/retries.ts";
import { type ClientError, outcomeUnknown } from "./errors.ts";
import type { Host } from "./ports.ts";
import { attempt, delay, ignore, type Operation, operationOf, type Result, type Task } from "./task.ts";

export type BatchedCall<In, Out> = { readonly input: In; readonly end: (result: Result<Out>) => void };

/**
 * A function that processes one batch of calls. It completes a call by invoking the call's `end`. Unfinished calls move
 * to the next batch. If the function throws, all calls of the batch fail.
 */
export type Step<In, Out> = (batch: Batch<In, Out>) => Task<void>;

/** Runs a function in the context of a caller, so that a trace shows a batch as part of that caller's request. */
export type Enter = <T>(work: () => T) => T;

type Submission<In> = { readonly input: In; readonly timeoutMs: number; readonly enter?: Enter | undefined };

type Pending<In, Out> = BatchedCall<In, Out> & {
  readonly deadlineMs: number;
  readonly expire: () => void;
  readonly enter: Enter | undefined;
  isSent: boolean;
  isOver: boolean;
};

const MAX_BATCH_CALLS = 1_000;
/**
 * A call's timer fires this long after its deadline. That lets the call's request time out first, which gives a more
 * precise error.
 */
export const GRACE_MS = 50;

export class Batches<In, Out> {
  readonly #host: Host;
  /** The pending calls for each key or queue. A name has an entry only while its batches are being processed. */
  readonly #waiting = new KeyMap<Set<Pending<In, Out>>>();

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Adds a call to the next batch for the key or queue `name`.
   * @param newStep creates the function that processes the batches. If calls for `name` are already pending, their
   *   function is reused and `newStep` is not called.
   */
  submit(name: string, submission: Submission<In>, newStep: () => Step<In, Out>): Operation<Out> {
    return (done) => {
      const running = this.#waiting.get(name);
      const waiting = running ?? new Set();
      if (waiting.size >= MAX_PENDING_CALLS) {
        done({ error: overloaded() });
        return ignore;
      }
      const cancel = this.#add(waiting, submission, done);
      if (running === undefined) operationOf(this.#run(name, waiting, newStep()))(ignore);
      return cancel;
    };
  }

  #add(
    waiting: Set<Pending<In, Out>>,
    { input, timeoutMs, enter }: Submission<In>,
    end: (result: Result<Out>) => void,
  ): Cancel {
    const remove = (): boolean => {
      call.isOver = true;
      cancelTimer();
      return waiting.delete(call);
    };
    const call: Pending<In, Out> = {
      input,
      enter,
      end: (result) => void (remove() && end(result)),
      deadlineMs: this.#host.now() + timeoutMs,
      expire: () => call.end({ error: call.isSent ? outcomeUnknown(timedOut(timeoutMs)) : timedOut(timeoutMs) }),
      isSent: false,
      isOver: false,
    };
    const cancelTimer = delay(this.#host, timeoutMs + GRACE_MS)(call.expire);
    waiting.add(call);
    return remove;
  }

  *#run(name: string, waiting: Set<Pending<In, Out>>, step: Step<In, Out>): Task<void> {
    this.#waiting.set(name, waiting);
    while (waiting.size > 0) {
      const calls: Pending<In, Out>[] = [];
      for (const call of waiting) if (calls.push(call) === MAX_BATCH_CALLS) break;
      const batch = new Batch(this.#host, calls);
      const [{ enter }, run] = [calls[0]!, operationOf(step(batch))];
      const { error } = yield* attempt<void>(enter === undefined ? run : (done) => enter(() => run(done)));
      if (error !== undefined) batch.fail(error);
    }
    this.#waiting.delete(name);
  }
}

/** A group of calls that are processed together. Each new batch takes the calls that have waited longest. */
export class Batch<In, Out> {
  readonly #host: Host;
  #calls: readonly Pending<In, Out>[];

  constructor(host: Host, calls: readonly Pending<In, Out>[]) {
    this.#host = host;
    this.#calls = calls;
  }

  /** Returns the calls that still wait and have time left. */
  calls(): readonly BatchedCall<In, Out>[] {
    const nowMs = this.#host.now();
    for (const call of this.#calls) if (call.deadlineMs - nowMs < 1) call.expire();
    this.#calls = this.#calls.filter(({ isOver }) => !isOver);
    return this.#calls;
  }

  /** The timeout for a request of this batch, which is the time until the latest deadline among its calls. */
  get timeoutMs(): number {
    const deadlineMs = this.#calls.reduce((latest, call) => Math.max(latest, call.deadlineMs), 0);
    return Math.max(1, Math.ceil(deadlineMs - this.#host.now()));
  }

  /** Sends one write on behalf of `calls`. The batch's other calls are left for the next batch. */
  *write<T>(calls: readonly BatchedCall<In, Out>[], send: (timeoutMs: number) => Operation<T>): Task<Result<T>> {
    const chosen = new Set(calls);
    this.#calls = this.#calls.filter((call) => chosen.has(call));
    for (const call of this.#calls) call.isSent = true;
    const result = yield* attempt(send(this.timeoutMs));
    for (const call of this.#calls) call.isSent = false;
    return result;
  }

  fail(error: ClientError): void {
    for (const call of this.#calls) call.end({ error });
  }
}
