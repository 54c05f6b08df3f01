/**
 * Makes `crc32c` use the CPU's instruction through `@node-rs/crc32`, on the platforms that have a build of it. That is
 * four times as fast for 10 KB. For a short input, the native call costs more than it saves.
 */
import { createRequire } from "node:module";
import { accelerateCrc32c, type Crc32c } from "@quorate/base";

/** Applies to the calling thread. The addon is loaded for the first long input. */
export function useNativeCrc32c(): void {
  accelerateCrc32c(loadNativeCrc32c);
}

export function loadNativeCrc32c(): Crc32c | undefined {
  const require = createRequire(import.meta.url);
  try {
    return (require("@node-rs/crc32") as { readonly crc32c: Crc32c }).crc32c;
  } catch {
    return undefined;
  }
}
