/** Waits for several operations that run at the same time, such as one request to each peer. */
import { type Task, wait } from "@quorate/base";

/** Starts an operation for every item at once, and calls back with the results in the order of the items. */
export function gather<T, R>(
  items: readonly T[],
  start: (item: T, done: (result: R) => void) => void,
  done: (results: R[]) => void,
): void {
  const results: R[] = [];
  let pending = items.length;
  if (pending === 0) return done(results);
  for (const [i, item] of items.entries()) {
    start(item, (result) => {
      results[i] = result;
      if (--pending === 0) done(results);
    });
  }
}

/** Does the same as `gather`, for use with `yield*` in a `Task` generator. */
export function waitForAll<T, R>(items: readonly T[], start: (item: T, done: (result: R) => void) => void): Task<R[]> {
  return wait((done) => gather(items, start, done));
}
