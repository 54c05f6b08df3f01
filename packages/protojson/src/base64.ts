/** Base64 between byte arrays. */
import { lenientUtf8 } from "./decoders.ts";

const PADDING = 0x3d;

/** The decoded size of `text`, padded or not; -1 if its length is invalid. */
export function decodedSize(text: Uint8Array): number {
  let end = text.length;
  for (let padding = 0; padding < 2 && end > 0 && text[end - 1] === PADDING; padding++) end--;
  return end % 4 === 1 || (end < text.length && text.length % 4 !== 0) ? -1 : Math.floor((end * 3) / 4);
}

/** Decodes standard or URL-safe base64 into `out`, which has the decoded size. Returns false if `text` is invalid. */
export function decodeBase64(text: Uint8Array, out: Uint8Array): boolean {
  const digits = lenientUtf8.decode(text);
  const alphabet = digits.includes("-") || digits.includes("_") ? "base64url" : "base64";
  try {
    // White space is skipped, and so leaves the output too short.
    return out.setFromBase64(digits, { alphabet }).written === out.length;
  } catch {
    return false;
  }
}
