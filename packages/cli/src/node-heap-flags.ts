/**
 * Resets the heap flags of `bin/quorate`, which have done their work once the main thread's heap exists. V8 accepts a
 * code cache only under the flags with which it was made. While they are set, every thread compiles Node's own modules
 * from their source.
 */

/** From this major version of V8 on (Node 24), the size of the young generation does not invalidate a cache. */
const SEMI_SPACE_IGNORED_V8 = 13;

/** Call it before any module of Node is loaded. Other values come from the user, and stay for the other threads. */
export function resetHeapFlags(): void {
  const flags = ["--initial-old-space-size=128"];
  // 16 MB is also the default of these versions.
  if (Number.parseInt(process.versions.v8, 10) < SEMI_SPACE_IGNORED_V8) flags.push("--max-semi-space-size=16");
  for (const flag of flags.filter((one) => process.execArgv.includes(one)))
    process.getBuiltinModule("node:v8").setFlagsFromString(flag.replace(/\d+$/, "0"));
}
