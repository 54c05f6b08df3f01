/**
 * The timeout of a test file. If more processes are runnable than there are processors, time counts only in
 * proportion, so that a busy machine does not fail a test.
 */
import { availableParallelism, loadavg } from "node:os";

const TICK_MS = 1_000;

/** Runnable processes per processor; 1 if some are idle, and on systems without a load average. */
function loadFactor(): number {
  return Math.max(1, (loadavg()[0] ?? 0) / availableParallelism());
}

/** The machine's load, and its clock. `everySecond` returns a function that stops the calls. */
export type Machine = { readonly loadFactor: () => number; readonly everySecond: (tick: () => void) => () => void };

const THIS_MACHINE: Machine = {
  loadFactor,
  everySecond: (tick) => {
    const timer = setInterval(tick, TICK_MS);
    return () => clearInterval(timer);
  },
};

export class LoadAwareTimeout {
  readonly #end = new AbortController();
  /** To be called when the file has ended. */
  readonly stop: () => void;

  /** @param ms the timeout on an idle machine. */
  constructor(ms: number, machine: Machine = THIS_MACHINE) {
    let leftMs = ms;
    this.stop = machine.everySecond(() => {
      leftMs -= TICK_MS / machine.loadFactor();
      if (leftMs <= 0) this.#end.abort(new Error(`timed out after ${ms / 1_000} s, adjusted for load`));
    });
  }

  /** Aborts when the time is up. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }
}
