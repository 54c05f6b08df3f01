/** Strict decoding of base64. */

/** `fromBase64` skips white space. A password's hash with white space must stay invalid, or members would diverge. */
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** Returns the bytes of `text`, which may lack its padding, or undefined if it is not base64. */
export function base64Decode(text: string): Uint8Array | undefined {
  try {
    return BASE64.test(text) ? Uint8Array.fromBase64(text) : undefined;
  } catch {
    return undefined;
  }
}
