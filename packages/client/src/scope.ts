/**
 * Connects the pure core to promises and AbortSignals, and owns what a client has open: watches, sessions, locks and
 * the waits for them. Closing the scope closes those.
 */
import type { Cancel } from "@quorate/base";
import { ClientError, clientClosed, invalidArgument, outcomeUnknown } from "./core/errors.ts";
import { kindOf } from "./core/methods.ts";
import type { RpcMethod } from "./core/ports.ts";
import type { Rpc } from "./core/rpc.ts";
import { type Operation, operationOf, type Result, type Task } from "./core/task.ts";

export type CallOptions = {
  /** Cancels the call. It rejects with `Aborted`, or with `OutcomeUnknown` if it is a write. */
  readonly signal?: AbortSignal | undefined;
  /** For the call with all its retries. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
};

type Close = () => void | Promise<void>;

export const CALL_OPTIONS: readonly string[] = ["signal", "timeoutMs"];

export class Scope {
  readonly rpc: Rpc;
  readonly #open: Set<Close>;

  constructor(rpc: Rpc, open: Set<Close> = new Set()) {
    this.rpc = rpc;
    this.#open = open;
  }

  /** The same scope for other calls, such as those of a namespace. */
  withRpc(rpc: Rpc): Scope {
    return new Scope(rpc, this.#open);
  }

  /** @param doubts see `RequestOptions`. */
  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: CallOptions = {}, doubts?: number): Promise<Res> {
    const { signal, timeoutMs } = options;
    const operation = this.rpc.call(method, request, { timeoutMs: checkTimeout(timeoutMs), doubts });
    return promiseOf(operation, signal, signal !== undefined && kindOf(method.path, request) === "write");
  }

  /** Runs a task that cleans up when it is cancelled. Closing the scope cancels it. */
  async run<T>(task: Task<T>, signal: AbortSignal | undefined): Promise<T> {
    const operation = operationOf(task);
    let forget: Cancel | undefined;
    try {
      return await promiseOf<T>((done) => {
        const cancel = operation(done);
        forget = this.add(() => {
          cancel();
          done({ error: clientClosed() });
        });
        return cancel;
      }, signal);
    } finally {
      forget?.();
    }
  }

  /** Registers something to close with the client. Returns a function that removes it. */
  add(close: Close): Cancel {
    this.#open.add(close);
    return () => void this.#open.delete(close);
  }

  /** What a close lets through, such as a lock that was just granted, is closed in the next round. */
  async close(): Promise<void> {
    while (this.#open.size > 0) {
      const open = [...this.#open];
      this.#open.clear();
      await Promise.all(open.map(async (close) => close()));
    }
  }
}

export async function promiseOf<T>(operation: Operation<T>, signal?: AbortSignal, isWrite = false): Promise<T> {
  if (checkSignal(signal)?.aborted === true) throw aborted(signal!);
  let forget: Cancel | undefined;
  const result = await new Promise<Result<T>>((resolve) => {
    const cancel = operation(resolve);
    forget = onAbort(signal, (error) => {
      resolve({ error: isWrite ? outcomeUnknown(error) : error });
      cancel();
    });
  });
  forget?.();
  if (result.error === undefined) return result.value;
  // The error was made in a socket's callback. Its stack should show who awaited it.
  Error.captureStackTrace?.(result.error);
  throw result.error;
}

/** The listeners of each signal. Node warns about more than ten on one, and removes them in linear time. */
const abortListeners = new WeakMap<AbortSignal, Set<(error: ClientError) => void>>();

/** Calls `listener` when `signal` fires. Returns a function that removes it. */
export function onAbort(signal: AbortSignal | undefined, listener: (error: ClientError) => void): Cancel | undefined {
  if (signal === undefined) return undefined;
  const listeners = abortListeners.get(signal) ?? listenTo(signal);
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

function listenTo(signal: AbortSignal): Set<(error: ClientError) => void> {
  const listeners = new Set<(error: ClientError) => void>();
  abortListeners.set(signal, listeners);
  const notify = (): void => {
    for (const listener of [...listeners]) listener(aborted(signal));
  };
  signal.addEventListener("abort", notify, { once: true });
  return listeners;
}

function aborted(signal: AbortSignal): ClientError {
  return new ClientError("Aborted", "the call was aborted", { cause: signal.reason });
}

/** A wrong signal must be refused before the request is sent. */
export function checkSignal(signal: AbortSignal | undefined): AbortSignal | undefined {
  if (signal === undefined || typeof signal?.addEventListener === "function") return signal;
  throw invalidArgument("signal must be an AbortSignal, such as controller.signal");
}

export function checkTimeout<N extends number | undefined>(ms: N, name = "timeoutMs"): N {
  if (ms === undefined || (typeof ms === "number" && ms > 0)) return ms;
  throw invalidArgument(`${name} must be a positive number of milliseconds, or Infinity`);
}
