/** Which V8 runs this process, and the thresholds of its compilers (docs/adr/0002-what-helps-v8.md). */
import { setFlagsFromString } from "node:v8";

/** The newest major version of V8 on which our flags were tested. It ships with Node 26. */
const NEWEST_V8 = 14;

/** Whether changing V8's flags is known to be safe on this runtime. */
export function isKnownV8(): boolean {
  const { v8, bun, deno } = process.versions;
  return bun === undefined && deno === undefined && Number.parseInt(v8, 10) <= NEWEST_V8;
}

/**
 * Lowers the call counts at which V8 optimizes a function. Under ordinary load the write path would take minutes to
 * reach the defaults of 400 and 3,000. Call this after start-up, because setting a flag invalidates Node's code cache.
 */
export function optimizeSooner(): void {
  if (!isKnownV8()) return;
  setFlagsFromString("--invocation-count-for-maglev=200");
  setFlagsFromString("--invocation-count-for-turbofan=800");
}
