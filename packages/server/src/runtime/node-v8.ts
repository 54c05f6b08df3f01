/** Which V8 runs this process, and the thresholds of its compilers (docs/adr/0002-running-well-on-node.md). */
import { setFlagsFromString } from "node:v8";

/**
 * The newest major version of V8 on which our flags were tested. It ships with Node 26. Before you raise it, run
 * `npm test -- process-everyday` with the new value.
 */
const NEWEST_V8 = 14;

/** Whether changing V8's flags is known to be safe on this runtime. */
export function isKnownV8(): boolean {
  const { v8, bun, deno } = process.versions;
  return bun === undefined && deno === undefined && Number.parseInt(v8, 10) <= NEWEST_V8;
}

/**
 * Makes V8 run its quick compiler sooner and its costly one later than at the default call counts of 400 and 3,000.
 * Call this after start-up, because setting a flag invalidates Node's code cache. With the defaults, code stays
 * unoptimized for long at an ordinary rate, which cost 6% of the CPU on Node 24. The peak rate is the same as with 200
 * and 800 calls.
 */
export function optimizeSooner(): void {
  if (!isKnownV8()) return;
  setFlagsFromString("--invocation-count-for-maglev=50");
  setFlagsFromString("--invocation-count-for-turbofan=6000");
}
