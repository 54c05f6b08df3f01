/**
 * Connects the pure core to promises and AbortSignals, and owns what a client has open: watches, sessions, locks and
 * the waits for them. Closing the scope closes those.
 */
import { bytesFromLatin1, type Cancel, latin1FromBytes } from "@quorate/base";
import { type Compare, KVService, kindOf, type TxnRequest, type TxnResponse } from "@quorate/proto";
import { Batches } from "./core/batches.ts";
import type { Increment } from "./core/counter.ts";
import { ClientError, clientClosed, invalidArgument, outcomeUnknown } from "./core/errors.ts";
import { sendTxn } from "./core/expiring-puts.ts";
import { inNamespace, type MaybeAbsolute } from "./core/namespace.ts";
import type { Host, RpcMethod } from "./core/ports.ts";
import { closeAcked, hasJobOps, type Sender, sendWithJobs } from "./core/queue/job-ops.ts";
import type { Rpc } from "./core/rpc.ts";
import { type Operation, operationOf, type Result, type Task } from "./core/task.ts";
import { Turns } from "./core/turns.ts";

export type CallOptions = {
  /** Cancels the call. It rejects with `Aborted`, or with `OutcomeUnknown` if it is a write. */
  readonly signal?: AbortSignal | undefined;
  /** For the call with all its retries. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
};

export type StatusOption = {
  /** Called with the cause of an interruption, and without one when all is up to date again. */
  readonly onStatus?: ((interruption: ClientError | undefined) => void) | undefined;
};

type Close = () => void | Promise<void>;

/** What all namespaces of a client have in common. The names in it are those of `nameOf`. */
type Shared = {
  readonly open: Set<Close>;
  readonly updates: Turns;
  readonly increments: Batches<Increment, number>;
  readonly pushes: Batches<Uint8Array, string>;
};

export const CALL_OPTIONS: readonly string[] = ["signal", "timeoutMs"];

export class Scope {
  readonly rpc: Rpc;
  readonly shared: Shared;
  readonly #prefix: string;

  constructor(rpc: Rpc, shared: Shared = newShared(rpc.host), prefix = "") {
    this.rpc = rpc;
    this.shared = shared;
    this.#prefix = prefix;
  }

  /** Returns a scope for the keys under `prefix`, which shares its state with this scope. */
  namespace(prefix: Uint8Array): Scope {
    return new Scope(inNamespace(this.rpc, prefix), this.shared, this.nameOf(prefix));
  }

  /** Returns a name for the key that includes the namespace's prefix, so a key has one name in all namespaces. */
  nameOf(key: Uint8Array): string {
    return this.#prefix + latin1FromBytes(key);
  }

  /** Turns a comparison of one key of this scope into a guard, which names that key in every namespace. */
  guardOf(compare: Compare): { readonly compare: MaybeAbsolute<Compare> } {
    return { compare: { ...compare, key: bytesFromLatin1(this.nameOf(compare.key)), isAbsolute: true } };
  }

  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: CallOptions = {}): Promise<Res> {
    const { signal, timeoutMs } = options;
    const operation = this.rpc.call(method, request, { timeoutMs: checkTimeout(timeoutMs) });
    return promiseOf(operation, signal, signal !== undefined && kindOf(method.path, request) === "write");
  }

  /** Sends a transaction that may have jobs, and puts with a `ttl`. @param doubts see `RequestOptions`. */
  txn(request: TxnRequest, { signal, timeoutMs }: CallOptions, doubts?: number): Promise<TxnResponse> {
    const { rpc } = this;
    const options = { timeoutMs: checkTimeout(timeoutMs), doubts };
    const send = (txn: TxnRequest): Operation<TxnResponse> => sendTxn(rpc, txn, options, this.background);
    if (!hasJobOps(request))
      return promiseOf(send(request), signal, signal !== undefined && kindOf(KVService.txn.path, request) === "write");
    return commitJobs(request, { rpc, timeoutMs: timeoutMs ?? rpc.timeoutMs, send }, signal);
  }

  /** Closing the scope waits for the task. */
  readonly background = (task: Task<void>): void => {
    const ended = promiseOf(operationOf(task));
    void ended.then(this.add(() => ended));
  };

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
    this.shared.open.add(close);
    return () => void this.shared.open.delete(close);
  }

  /** What a close lets through, such as a lock that was just granted, is closed in the next round. */
  async close(): Promise<void> {
    while (this.shared.open.size > 0) {
      const open = [...this.shared.open];
      this.shared.open.clear();
      await Promise.all(open.map(async (close) => close()));
    }
  }
}

async function commitJobs(request: TxnRequest, sender: Sender, signal: AbortSignal | undefined): Promise<TxnResponse> {
  const response = await promiseOf(operationOf(sendWithJobs(request, sender)), signal, true);
  await promiseOf(operationOf(closeAcked(request)));
  return response;
}

function newShared(host: Host): Shared {
  return { open: new Set(), updates: new Turns(host), increments: new Batches(host), pushes: new Batches(host) };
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

type AbortListeners = { readonly listeners: Set<(error: ClientError) => void>; readonly notify: () => void };

/** One listener on each signal serves all. Node warns about more than ten, and removes them in linear time. */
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

/** Calls the listener in a microtask, so that an exception of the user's code cannot reach the connection. */
export function deferred<T>(
  listener: ((value: T) => void) | undefined,
  name: string,
): ((value: T) => void) | undefined {
  if (listener !== undefined && typeof listener !== "function") throw invalidArgument(`${name} must be a function`);
  return listener && ((value) => queueMicrotask(() => listener(value)));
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
