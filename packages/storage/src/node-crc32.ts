/** gzip's CRC-32. Long inputs use `@node-rs/crc32` if it loads. Short inputs use zlib, which is cheaper to call. */
import { createRequire } from "node:module";
import { crc32 as zlibCrc32 } from "node:zlib";

const MIN_ADDON_BYTES = 1024;

type Crc32 = (bytes: Uint8Array, seed: number) => number;

let forLongInputs: Crc32 | undefined;

export function crc32(bytes: Uint8Array, seed: number): number {
  if (bytes.length < MIN_ADDON_BYTES) return zlibCrc32(bytes, seed);
  forLongInputs ??= loadAddon() ?? zlibCrc32;
  return forLongInputs(bytes, seed);
}

function loadAddon(): Crc32 | undefined {
  const require = createRequire(import.meta.url);
  try {
    return (require("@node-rs/crc32") as { readonly crc32: Crc32 }).crc32;
  } catch {
    return undefined;
  }
}
