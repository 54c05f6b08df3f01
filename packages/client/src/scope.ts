/**
 * Adapts the callback-based core to promises and AbortSignals. A scope also tracks a client's open watches, sessions,
 * locks and pending waits, and closes them all when the client is closed.
 */

import { type AllListed, bytesFromLatin1, type Cancel, latin1FromBytes } from "@quorate/base";
import { type Compare, KVService, kindOf, type TxnRequest, type TxnResponse } from "@quorate/proto";
import { checkOptions, checkTimeout } from "./bytes.ts";
import { Batches, GRACE_MS } from "./core/batches.ts";
import { Callbacks } from "./core/callbacks.ts";
import { timedOut } from "./core/calls/retries.ts";
import type { Increment } from "./core/counter.ts";
import { ClientError, clientClosed, invalidArgument, outcomeUnknown } from "./core/errors.ts";
import { sendTxn } from "./core/expiring-puts.ts";
import { inNamespace, type MaybeAbsolute } from "./core/namespace.ts";
import type { Host, RpcMethod } from "./core/ports.ts";
import { closeAcked, hasJobOps, type Sender, sendWithJobs } from "./core/queue/job-ops.ts";
import type { Rpc } from "./core/rpc.ts";
import { type Operation, operationOf, type Result, type Task, within } from "./core/task.ts";
import { Turns } from "./core/turns.ts";
import { bound } from "./observe/context.ts";
import type { Tracing } from "./observe/tracing.ts";

export type CallOptions = {
  /** Cancels the call. It rejects with `Aborted`, or with `OutcomeUnknown` if it is a write. */
  readonly signal?: AbortSignal | undefined;
  /** The timeout of the whole call, including its retries. Without it, each request has the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
};

export type StatusOption = {
  /** Called with the cause of each interruption, and with undefined once the interruption is over. */
  readonly onStatus?: ((interruption: ClientError | undefined) => void) | undefined;
};

type Close = () => void | Promise<void>;

/** The state that all namespaces of a client share. Keys are identified by their full names, from `Scope.nameOf`. */
type Shared = {
  readonly open: Callbacks<Close>;
  /** These are closed first. */
  readonly workers: Callbacks<Close>;
  /** @internal */
  readonly tracing: Tracing | undefined;
  readonly updates: Turns;
  readonly increments: Batches<Increment, number>;
  readonly pushes: Batches<Uint8Array, string>;
  locksCountEveryKey: boolean;
};

export const CALL_OPTIONS = ["signal", "timeoutMs"] as const;

/** Validates the options of a call that has no options of its own, and returns the timeout. */
export function timeoutOf(options: CallOptions): number | undefined {
  checkOptions(options, CALL_OPTIONS);
  return checkTimeout(options.timeoutMs);
}

export class Scope {
  readonly rpc: Rpc;
  readonly shared: Shared;
  readonly #prefix: string;

  /** @internal */
  static of(rpc: Rpc, tracing: Tracing | undefined): Scope {
    return new Scope(rpc, newShared(rpc.host, tracing), "");
  }

  private constructor(rpc: Rpc, shared: Shared, prefix: string) {
    this.rpc = rpc;
    this.shared = shared;
    this.#prefix = prefix;
  }

  /** Returns a scope for the keys under `prefix`, which shares its state with this scope. */
  namespace(prefix: Uint8Array): Scope {
    return new Scope(inNamespace(this.rpc, prefix), this.shared, this.nameOf(prefix));
  }

  /** Returns the full key, including the namespace prefix, as a latin1 string. */
  nameOf(key: Uint8Array): string {
    return this.#prefix + latin1FromBytes(key);
  }

  /** Makes a comparison of one key usable in every namespace, by adding this scope's prefix to the key. */
  guardOf(compare: Compare): { readonly compare: MaybeAbsolute<Compare> } {
    return { compare: { ...compare, key: bytesFromLatin1(this.nameOf(compare.key)), isAbsolute: true } };
  }

  /** Sends a request for a call that has no options of its own. */
  call<Req, Res, T extends CallOptions>(
    method: RpcMethod<Req, Res>,
    request: Req,
    options?: T & AllListed<T, keyof CallOptions>,
  ): Promise<Res> {
    if (options !== undefined) timeoutOf(options);
    return this.send(method, request, options);
  }

  /** Sends a request. The caller must have checked the names of the options. */
  send<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: CallOptions = {}): Promise<Res> {
    const { signal, timeoutMs } = options;
    const operation = this.rpc.call(method, request, { timeoutMs: checkTimeout(timeoutMs) });
    return promiseOf(operation, signal, signal !== undefined && kindOf(method.path, request) === "write");
  }

  /**
   * Sends a transaction, which may include job operations and puts with a `ttl`.
   * @param doubts the client's count of suspected restores at an earlier time. The call fails if the count has grown.
   */
  txn(request: TxnRequest, { signal, timeoutMs }: CallOptions, doubts?: number): Promise<TxnResponse> {
    const { rpc } = this;
    const options = { timeoutMs: checkTimeout(timeoutMs), doubts };
    const send = (txn: TxnRequest): Operation<TxnResponse> => sendTxn(rpc, txn, options, this.background);
    if (hasJobOps(request))
      return this.#commitJobs(request, { rpc, timeoutMs: timeoutMs ?? rpc.timeoutMs, send }, { signal, timeoutMs });
    const isWrite = (signal ?? timeoutMs) !== undefined && kindOf(KVService.txn.path, request) === "write";
    return promiseOf(this.#limit(send(request), timeoutMs, isWrite), signal, isWrite);
  }

  /** Runs a call that may consist of several requests. Its own `timeoutMs` limits them together. */
  finish<T>(task: Task<T>, { signal, timeoutMs }: CallOptions, isWrite = false): Promise<T> {
    return promiseOf(this.#limit(operationOf(task), timeoutMs, isWrite), signal, isWrite);
  }

  /** Runs a task in the background. Closing the scope waits until the task has finished. */
  readonly background = (task: Task<void>): void => {
    const ended = promiseOf(operationOf(task));
    void ended.then(this.add(() => ended));
  };

  /** Runs a task, and cancels it if `signal` fires or the scope is closed. The task must clean up when cancelled. */
  async run<T>(task: Task<T>, signal: AbortSignal | undefined, timeoutMs?: number): Promise<T> {
    const operation = this.#limit(operationOf(task), timeoutMs, false);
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

  /** Registers a function to run when the client is closed. Returns a function that unregisters it. */
  add(close: Close): Cancel {
    return this.shared.open.add(close);
  }

  close(): Promise<void> {
    return closeAll(this.shared.open);
  }

  async #commitJobs(request: TxnRequest, sender: Sender, options: CallOptions): Promise<TxnResponse> {
    const response = await this.finish(sendWithJobs(request, sender), options, true);
    await promiseOf(operationOf(closeAcked(request)));
    return response;
  }

  #limit<T>(operation: Operation<T>, timeoutMs: number | undefined, isWrite: boolean): Operation<T> {
    if (timeoutMs === undefined) return operation;
    const late = (): ClientError => (isWrite ? outcomeUnknown(timedOut(timeoutMs)) : timedOut(timeoutMs));
    return within(this.rpc.host, checkTimeout(timeoutMs) + GRACE_MS, operation, late);
  }
}

/** It loops because more resources can appear meanwhile, such as a lock that was just granted. */
export async function closeAll(resources: Callbacks<Close>): Promise<void> {
  while (!resources.isEmpty) {
    const open: Close[] = [];
    resources.takeEach((close) => open.push(close));
    await Promise.all(open.map(async (close) => close()));
  }
}

function newShared(host: Host, tracing: Tracing | undefined): Shared {
  return {
    tracing,
    open: new Callbacks(),
    workers: new Callbacks(),
    updates: new Turns(host),
    increments: new Batches(host),
    pushes: new Batches(host),
    locksCountEveryKey: false,
  };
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
  // The error was created in a socket's callback. Replace its stack trace, so that it shows the awaiting caller.
  (Error as { captureStackTrace?(error: Error): void }).captureStackTrace?.(result.error);
  throw result.error;
}

type AbortListeners = { readonly listeners: Set<(error: ClientError) => void>; readonly notify: () => void };

/**
 * All calls that use the same signal share one event listener. Node warns if a signal has more than ten listeners, and
 * takes linear time to remove each.
 */
const abortListeners = new WeakMap<AbortSignal, AbortListeners>();

/** Calls `listener` when `signal` fires. Returns a function that removes it. */
export function onAbort(signal: AbortSignal | undefined, listener: (error: ClientError) => void): Cancel | undefined {
  if (signal === undefined) return undefined;
  const { listeners, notify } = abortListeners.get(signal) ?? listenTo(signal);
  listeners.add(listener);
  return () => {
    if (!listeners.delete(listener) || listeners.size > 0) return;
    // Node keeps a signal from `AbortSignal.any` or `AbortSignal.timeout` in memory while it has a listener.
    signal.removeEventListener("abort", notify);
    abortListeners.delete(signal);
  };
}

function listenTo(signal: AbortSignal): AbortListeners {
  const listeners = new Set<(error: ClientError) => void>();
  const notify = (): void => {
    for (const listener of [...listeners]) listener(aborted(signal));
  };
  const entry = { listeners, notify };
  abortListeners.set(signal, entry);
  signal.addEventListener("abort", notify, { once: true });
  return entry;
}

/**
 * Wraps a user's listener to run in the context of this call. It runs in a microtask, so that its exceptions cannot
 * break the connection's code.
 */
export function deferred<T>(
  listener: ((value: T) => void) | undefined,
  name: string,
): ((value: T) => void) | undefined {
  if (listener !== undefined && typeof listener !== "function") throw invalidArgument(`${name} must be a function`);
  return listener && bound((value) => queueMicrotask(() => listener(value)));
}

function aborted(signal: AbortSignal): ClientError {
  return new ClientError("Aborted", "the call was aborted", { cause: signal.reason });
}

/** Validates a signal. This must happen before the request is sent. */
export function checkSignal(signal: AbortSignal | undefined): AbortSignal | undefined {
  if (signal === undefined || typeof signal?.addEventListener === "function") return signal;
  throw invalidArgument("signal must be an AbortSignal, such as controller.signal");
}
