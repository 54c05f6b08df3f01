/** Puts the processor's CRC-32C instruction behind `crc32c`, through `@node-rs/crc32`. Platforms without a build of it keep the JavaScript version. */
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
