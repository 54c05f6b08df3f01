/**
 * Starts the threads that use LMDB, and stops them at a safe point before the process exits.
 *
 * `process.exit` terminates a thread at an arbitrary point, and `lmdb` cannot handle that. During a write transaction,
 * its cleanup hook deadlocks on a lock that the same thread holds. During a native call, it aborts the process. So an
 * exit listener "parks" each thread: it waits until the thread is back in its event loop, and blocks the thread there.
 * For the same reason, never call `terminate` on such a thread.
 */
import { type Worker, workerData } from "node:worker_threads";
import { startThread } from "../../node-start-thread.ts";

/** The exit waits at most this long, because a thread may have crashed, or may be verifying a whole file. */
const MAX_WAIT_MS = 5_000;
/** A thread is parked when it can no longer call LMDB: it is blocked until the process exits, or has finished. */
const State = { running: 0, parkRequested: 1, parked: 2 } as const;

type Shared = { readonly exitState: Int32Array };

/** The state of each live thread that this thread has started, in shared memory. */
const states = new Set<Int32Array>();

/** Starts a thread that uses LMDB, with `init` in its `workerData`. The module `main` must call `parkOnExit` first. */
export function startLmdbThread(main: URL, init: object): Worker {
  const exitState = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const worker = startThread(main, { workerData: { ...init, exitState } satisfies Shared });
  // Run before the other exit listeners. They remove unfinished files, and a running thread could recreate those files.
  if (states.size === 0) process.prependListener("exit", parkAll);
  states.add(exitState);
  worker.once("exit", () => {
    states.delete(exitState);
    if (states.size === 0) process.off("exit", parkAll);
  });
  return worker;
}

function parkAll(): void {
  for (const state of states) {
    Atomics.compareExchange(state, 0, State.running, State.parkRequested);
    Atomics.notify(state, 0);
  }
  const deadlineMs = performance.now() + MAX_WAIT_MS;
  for (const state of states) Atomics.wait(state, 0, State.parkRequested, deadlineMs - performance.now());
}

/** Makes the calling thread block outside LMDB when the process exits. This does not keep the thread alive. */
export function parkOnExit(): void {
  const { exitState } = workerData as Shared;
  const reportParked = (): void => {
    Atomics.store(exitState, 0, State.parked);
    Atomics.notify(exitState, 0);
  };
  const park = (): void => {
    reportParked();
    // Wait in a loop, because a late `Atomics.notify` from `parkAll` can wake this thread.
    for (;;) Atomics.wait(exitState, 0, State.parked);
  };
  process.once("exit", reportParked);
  const request = Atomics.waitAsync(exitState, 0, State.running);
  if (request.async) void request.value.then(park);
  else park();
}
