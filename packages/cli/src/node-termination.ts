/**
 * Ends a program on a signal where the default action is not enough: process 1 of a container has none, and a program
 * that writes files must remove the unfinished ones. Elsewhere the default stays, because it also ends a busy process.
 */
export const SIGNAL_NUMBERS = { SIGHUP: 1, SIGINT: 2, SIGTERM: 15 } as const;
export type Signal = keyof typeof SIGNAL_NUMBERS;

/** Returns a function that ends the handling. A program that has its own listener for a signal stops by itself. */
export function exitOnUnhandledSignals(): () => void {
  const exit = (signal: NodeJS.Signals): void => {
    if (process.listeners(signal).every((other) => "isFallback" in other))
      process.exit(128 + (signal === "SIGINT" ? SIGNAL_NUMBERS.SIGINT : SIGNAL_NUMBERS.SIGTERM));
  };
  // The launcher and each program have their own copy of this module.
  const listener = Object.assign(exit, { isFallback: true });
  const signals = ["SIGINT", "SIGTERM"] as const;
  // It comes first, because a listener that was added with `once` is gone when it has run.
  for (const signal of signals) process.prependListener(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}

/** Calls `cleanUp` if the process exits while `work` runs. The threads that use LMDB are parked by then. */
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
