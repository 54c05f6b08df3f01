/** Which V8 runs this process, and the thresholds of its compilers (docs/adr/0002-what-helps-v8.md). */
import { setFlagsFromString } from "node:v8";

/** Node 26 has this major version of V8, the newest in which our flags were tried. */
const NEWEST_V8 = 14;
/** Node 22 has this major version of V8, the first that has the compiler thresholds that we set. */
const TIERING_V8 = 12;

/** V8's major version, if flags may be set in it while it runs. */
export function knownV8(): number | undefined {
  const { v8, bun, deno } = process.versions;
  const major = Number.parseInt(v8, 10);
  return bun === undefined && deno === undefined && major <= NEWEST_V8 ? major : undefined;
}

/**
 * At an ordinary rate the write path would take minutes to reach V8's thresholds of 400 and 3,000 calls. Call it after
 * the start: a changed flag invalidates Node's code cache.
 */
export function optimizeSooner(): void {
  if ((knownV8() ?? 0) < TIERING_V8) return;
  setFlagsFromString("--invocation-count-for-maglev=200");
  setFlagsFromString("--invocation-count-for-turbofan=800");
}
