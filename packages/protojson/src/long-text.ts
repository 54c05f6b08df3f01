/** UTF-8 conversion: the runtime's codec is many times faster for long text, a plain loop for short text. */

import { decodeUtf8, encodeUtf8 } from "@quorate/proto";
import { strictUtf8 } from "./decoders.ts";

const LONG = 256;

const encoder = new TextEncoder();

/** Returns undefined for invalid UTF-8. */
export function textOf(bytes: Uint8Array): string | undefined {
  if (bytes.length < LONG) return decodeUtf8(bytes);
  try {
    return strictUtf8.decode(bytes);
  } catch {
    return undefined;
  }
}

export function bytesOf(text: string): Uint8Array {
  return text.length < LONG ? encodeUtf8(text) : encoder.encode(text);
}
