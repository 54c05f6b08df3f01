/** UTF-8 conversion: the runtime's codec is many times faster for long text, a plain loop for short text. */
import { decodeUtf8, encodeUtf8 } from "@quorate/proto";

const LONG = 256;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Returns undefined for invalid UTF-8. */
export function textOf(bytes: Uint8Array): string | undefined {
  if (bytes.length < LONG) return decodeUtf8(bytes);
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

export function bytesOf(text: string): Uint8Array {
  return text.length < LONG ? encodeUtf8(text) : encoder.encode(text);
}
