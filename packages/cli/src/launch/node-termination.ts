/**
 * Installs signal handlers that exit the process. Only two cases need them:
 * - The process is PID 1 of a container, where signals have no default action.
 * - The program must remove unfinished files before it exits.
 *
 * All other programs rely on the default action, which works even while the event loop is blocked.
 */
export const SIGNAL_NUMBERS = { SIGHUP: 1, SIGINT: 2, SIGTERM: 15 } as const;
export type Signal = keyof typeof SIGNAL_NUMBERS;

/** Exits on SIGINT or SIGTERM, unless the program has its own listener. Returns a function that undoes this. */
export function exitOnUnhandledSignals(): () => void {
  const exit = (signal: NodeJS.Signals): void => {
    if (process.listeners(signal).every((other) => "isFallback" in other))
      process.exit(128 + (signal === "SIGINT" ? SIGNAL_NUMBERS.SIGINT : SIGNAL_NUMBERS.SIGTERM));
  };
  // Mark the listener, so that `exit` does not mistake it for one of the program's own listeners. The mark is a
  // property because it must work across copies of this module: the launcher and each bundle have their own copy.
  const listener = Object.assign(exit, { isFallback: true });
  const signals = ["SIGINT", "SIGTERM"] as const;
  // This listener must run first. Node removes a `once` listener when it fires, so a later check would miss it.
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
