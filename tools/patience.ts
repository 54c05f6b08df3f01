/**
 * The timeout of a test file. If more processes are runnable than there are processors, time counts only in
 * proportion, so that a busy machine does not fail a test.
 */
import { availableParallelism, loadavg } from "node:os";

const LOOK_MS = 1_000;

/** Runnable processes per processor; 1 if some are idle, and on systems without a load average. */
function crowding(): number {
  return Math.max(1, (loadavg()[0] ?? 0) / availableParallelism());
}

/** The machine's load, and its clock. `everySecond` returns a function that stops the calls. */
export type Machine = { readonly crowding: () => number; readonly everySecond: (look: () => void) => () => void };

const THIS_MACHINE: Machine = {
  crowding,
  everySecond: (look) => {
    const timer = setInterval(look, LOOK_MS);
    return () => clearInterval(timer);
  },
};

export class Patience {
  readonly #end = new AbortController();
  /** To be called when the file has ended. */
  readonly stop: () => void;

  /** @param ms on a machine without other work. */
  constructor(ms: number, machine: Machine = THIS_MACHINE) {
    let leftMs = ms;
    this.stop = machine.everySecond(() => {
      leftMs -= LOOK_MS / machine.crowding();
      if (leftMs <= 0) this.#end.abort(new Error(`it hangs: it had ${ms / 1_000} s of this machine's time`));
    });
  }

  /** Aborts when the time is up. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }
}
