/**
 * Lets the WAL thread and the backend thread run one garbage collection after startup. A quiet thread allocates too
 * little to trigger a collection, and would keep several MiB of garbage. Forcing a collection needs a V8 flag that
 * affects the whole process, so only Quorate's own programs enable this.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const ALLOWED = "quorate:collects-start-garbage";
/**
 * The delay before the collection. It gives the member time to save V8's code cache first. The collection changes a V8
 * flag, and a cache that is saved after that change would be rejected at the next start.
 */
const DELAY_MS = 10_000;

/** Call it before the threads are started. */
export function allowThreadsToCollect(): void {
  setEnvironmentData(ALLOWED, true);
}

/** How long this thread waits before `collectStartGarbage`. It is infinite if that is not allowed. */
export function startGarbageDelayMs(): number {
  return getEnvironmentData(ALLOWED) === true ? DELAY_MS : Number.POSITIVE_INFINITY;
}

export function collectStartGarbage(): void {
  // The flag exposes `gc` only in contexts that are created afterwards, so run it in a new context. Leave the flag set,
  // because another thread may be about to collect too.
  process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
  process.getBuiltinModule("node:vm").runInNewContext('globalThis.gc?.({ type: "major", flavor: "last-resort" })');
}
