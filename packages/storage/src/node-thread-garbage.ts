/**
 * Lets the threads of the log and the backend collect the garbage of their start, once. A quiet thread allocates too
 * little for V8 to do so, and would keep several MiB. It takes a flag of V8, which affects the whole process, so only
 * Quorate's own programs allow it.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const ALLOWED = "quorate:collects-start-garbage";
/** By then the member has saved its code cache, which a changed flag would make useless. */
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
  // V8 gives `gc` to new contexts. The flag stays set, because another thread may be just about to use it.
  process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
  process.getBuiltinModule("node:vm").runInNewContext('globalThis.gc?.({ type: "major", flavor: "last-resort" })');
}
