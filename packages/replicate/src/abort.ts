/** Makes a wait abortable. */

/** Settles like `work`, or rejects with `toError(reason)` once `signal` is aborted. The work is not cancelled. */
export function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
  toError: (reason: unknown) => Error,
): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const aborted = (): void => reject(toError(signal.reason));
    const settle = (done: () => void): void => {
      signal.removeEventListener("abort", aborted);
      done();
    };
    signal.addEventListener("abort", aborted, { once: true });
    work.then(
      (value) => settle(() => resolve(value)),
      (error: Error) => settle(() => reject(error)),
    );
  });
}
