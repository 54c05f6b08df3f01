/** The two functions of `node:timers/promises` that the libraries use, on the real timers. */
import type { TimerOptions } from "node:timers";
import * as real from "./node-time.ts";

export function setTimeout<T>(
  ms: number,
  value?: T,
  { ref = true, signal }: TimerOptions = {},
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      real.clearTimeout(timer);
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    const timer = real.setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    }, ms);
    if (!ref) timer.unref();
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

export function setImmediate(): Promise<void> {
  return new Promise((resolve) => void real.setImmediate(resolve));
}
