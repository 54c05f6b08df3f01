/**
 * Exits on a signal in the two cases where the signal's default action is not enough. Process 1 of a container has no
 * default action, and a program that writes files must first remove unfinished files. Other programs keep the default
 * action, because it works even while the event loop is blocked.
 */
export const SIGNAL_NUMBERS = { SIGHUP: 1, SIGINT: 2, SIGTERM: 15 } as const;
export type Signal = keyof typeof SIGNAL_NUMBERS;

/** Exits on SIGINT or SIGTERM, unless the program has its own listener. Returns a function that undoes this. */
export function exitOnUnhandledSignals(): () => void {
  const exit = (signal: NodeJS.Signals): void => {
    if (process.listeners(signal).every((other) => "isFallback" in other))
      process.exit(128 + (signal === "SIGINT" ? SIGNAL_NUMBERS.SIGINT : SIGNAL_NUMBERS.SIGTERM));
  };
  // The launcher and each bundle have their own copy of this module. This property lets the copies tell each other's
  // listeners from the program's listeners.
  const listener = Object.assign(exit, { isFallback: true });
  const signals = ["SIGINT", "SIGTERM"] as const;
  // This listener must run first. Otherwise a `once` listener of the program would be gone before the check.
  for (const signal of signals) process.prependListener(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}

/** Calls `cleanUp` if the process exits while `work` runs. By then, worker threads have stopped using LMDB. */
export async function withCleanUpOnExit<T>(cleanUp: () => void, work: () => Promise<T>): Promise<T> {
  const endHandling = exitOnUnhandledSignals();
  process.on("exit", cleanUp);
  try {
    return await work();
  } finally {
    process.off("exit", cleanUp);
    endHandling();
  }
}
