/** UTF-8 of texts that may be long: from some length on the runtime's own code is many times as fast as a loop, which short ones are better off with. */
import { decodeUtf8, encodeUtf8 } from "@quorate/proto";

const LONG = 256;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Undefined where the bytes are no UTF-8. */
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
