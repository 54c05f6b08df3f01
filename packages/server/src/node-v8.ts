/** Which V8 runs this process, and the thresholds of its compilers (docs/adr/0002-what-helps-v8.md). */
import { setFlagsFromString } from "node:v8";

/** The newest major version of V8 on which our flags were tested. It ships with Node 26. */
const NEWEST_V8 = 14;
/** The first major version of V8 that supports the flags in `optimizeSooner`. It ships with Node 22. */
const TIERING_V8 = 12;

/** Returns V8's major version, or undefined on a runtime where changing V8's flags is not known to be safe. */
export function knownV8(): number | undefined {
  const { v8, bun, deno } = process.versions;
  const major = Number.parseInt(v8, 10);
  return bun === undefined && deno === undefined && major <= NEWEST_V8 ? major : undefined;
}

/**
 * Lowers the call counts at which V8 optimizes a function. Under ordinary load the write path would take minutes to
 * reach the defaults of 400 and 3,000. Call this after start-up, because setting a flag invalidates Node's code cache.
 */
export function optimizeSooner(): void {
  if ((knownV8() ?? 0) < TIERING_V8) return;
  setFlagsFromString("--invocation-count-for-maglev=200");
  setFlagsFromString("--invocation-count-for-turbofan=800");
}
