/**
 * Resets a heap flag of `bin/quorate`, which is no longer needed once the main thread's heap exists. V8 accepts a
 * code cache only under the flags that it was made with. If our flag stayed set, V8 would reject Node's built-in
 * cache, and every thread would compile Node's own modules from source.
 */

/** The other flag, the size of the young generation, does not invalidate a cache. */
const OLD_SPACE_FLAG = "--initial-old-space-size";

/**
 * Call this before loading Node's modules. It resets only the exact value that `bin/quorate` sets. A different value
 * comes from the user, and must still apply to worker threads.
 */
export function resetHeapFlags(): void {
  if (process.execArgv.includes(`${OLD_SPACE_FLAG}=128`))
    process.getBuiltinModule("node:v8").setFlagsFromString(`${OLD_SPACE_FLAG}=0`);
}
