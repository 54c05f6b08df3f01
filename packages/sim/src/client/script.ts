/**
 * A client's behavior is a task of the client core: a generator that reads like an async function.
 *
 *     const response = yield* range(ctx, request);
 *     yield* sleep(ctx, 100);
 */
import { attempt, ClientError, delay, type Host, operationOf, type Result, type Task } from "@quorate/client";
import type { RangeRequest, RangeResponse, TxnRequest, TxnResponse } from "@quorate/proto";
import type { Call, Success } from "../history/history.ts";
import type { Timeline } from "../world/event-queue.ts";

export type Script<T = void> = Task<T>;

/** The part of an `EtcdClient` that scripts use. */
type Caller = { readonly client: { readonly host: Host; ask(call: Call): Task<Result<Success>> } };

/** Returns undefined if the call failed. */
export function* ask({ client }: Caller, call: Call): Script<Success | undefined> {
  const result = yield* client.ask(call);
  return result.error === undefined ? result.value : undefined;
}

export function* range(caller: Caller, request: RangeRequest): Script<RangeResponse | undefined> {
  const answer = yield* ask(caller, { kind: "range", request });
  return answer?.kind === "range" ? answer.response : undefined;
}

export function* txn(caller: Caller, request: TxnRequest): Script<TxnResponse | undefined> {
  const answer = yield* ask(caller, { kind: "txn", request });
  return answer?.kind === "txn" ? answer.response : undefined;
}

export function* sleep({ client }: Caller, ms: number): Script {
  yield* attempt(delay(client.host, ms));
}

/** Runs a task of the core. Returns undefined if it fails with an expected client error. */
export function* tolerate<T>(task: Task<T>): Script<T | undefined> {
  const result = rethrowBug(yield* attempt(operationOf(task)));
  return result.error === undefined ? result.value : undefined;
}

/** A task turns every exception into an error of the client. In a simulation, an exception must fail the run. */
export function rethrowBug<T>(result: Result<T>): Result<T> {
  let cause: unknown = result.error;
  while (cause instanceof ClientError) cause = cause.cause;
  // Any other cause is the status that a member sent.
  if (cause instanceof Error) throw cause;
  return result;
}

/** Runs a script to its end. Its error is thrown in an event of its own, where no other task can catch it. */
export function run<T>(script: Script<T>, timeline: Timeline, ended?: (value: T) => void): void {
  operationOf(script)((result) => {
    if (result.error === undefined) return ended?.(result.value);
    timeline.after(0, () => {
      rethrowBug(result);
      throw result.error;
    });
  });
}
