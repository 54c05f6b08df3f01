/**
 * Resets the heap flags of `bin/quorate`, which are no longer needed once the main thread's heap exists. V8 accepts a
 * code cache only under the flags that it was made with. If our flags stayed set, V8 would reject Node's built-in
 * cache, and every thread would compile Node's own modules from source.
 */

/** From this major version of V8 on (Node 24), the size of the young generation does not invalidate a cache. */
const SEMI_SPACE_IGNORED_V8 = 13;

/**
 * Call this before loading Node's modules. It resets only the exact values that `bin/quorate` sets. Different values
 * come from the user, and must still apply to worker threads.
 */
export function resetHeapFlags(): void {
  const flags = ["--initial-old-space-size=128"];
  // Before Node 24, this flag must be reset too. Worker threads are not affected, because their default is also 16 MB.
  if (Number.parseInt(process.versions.v8, 10) < SEMI_SPACE_IGNORED_V8) flags.push("--max-semi-space-size=16");
  for (const flag of flags.filter((one) => process.execArgv.includes(one)))
    process.getBuiltinModule("node:v8").setFlagsFromString(flag.replace(/\d+$/, "0"));
}
