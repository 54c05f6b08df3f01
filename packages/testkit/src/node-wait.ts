/**
 * Waits for a condition with a deadline, never for a fixed time. A test is then as fast as what it waits for, and a
 * timeout says what did not happen. Also observes promises and the warnings of this process.
 */

const POLL_MS = 2;
/** Generous, for busy machines; only a failing test waits this long. */
const DEADLINE_MS = 60_000;

/**
 * Resolves once `condition` holds.
 * @param what describes it in the error message.
 */
export async function until(
  condition: () => boolean,
  what: string | (() => string),
  deadlineMs: number = DEADLINE_MS,
): Promise<void> {
  const endAt = performance.now() + deadlineMs;
  while (!condition()) {
    if (performance.now() > endAt)
      throw new Error(`timed out after ${deadlineMs} ms waiting for ${typeof what === "string" ? what : what()}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** The state of a promise after all pending microtasks have run: "pending", "done", or its error's code and message. */
export function promiseState(promise: Promise<unknown>): Promise<string> {
  const settled = promise.then(
    () => "done",
    (error: { code: string; message: string }) => `${error.code}: ${error.message}`,
  );
  return Promise.race([settled, new Promise<string>((done) => setImmediate(done, "pending"))]);
}

/** Collects the warnings of this process, such as "possible EventEmitter memory leak": a leak counts as a failure. */
export function collectWarnings(): { readonly warnings: readonly string[]; readonly stop: () => void } {
  const warnings: string[] = [];
  const listener = (warning: Error): void => void warnings.push(`${warning.name}: ${warning.message}`);
  process.on("warning", listener);
  return { warnings, stop: () => process.off("warning", listener) };
}

/** Returns the message of the warning that `cause` emits. The warning is expected, so Node does not print it. */
export async function warningOf(cause: () => unknown): Promise<string> {
  const printers = process.listeners("warning");
  process.removeAllListeners("warning");
  try {
    const warned = new Promise<Error>((resolve) => process.once("warning", resolve));
    await cause();
    return (await warned).message;
  } finally {
    process.removeAllListeners("warning");
    for (const printer of printers) process.on("warning", printer);
  }
}
