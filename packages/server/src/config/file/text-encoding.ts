/** Decodes a text file: UTF-8 with or without a byte order mark, or UTF-16 with one. */
import type { Parsed } from "@quorate/flags";

const NEW_LINE = 0x0a;

/** Returns the text without the byte order mark. */
export function decodeText(bytes: Uint8Array): Parsed<string> {
  const [first, second] = bytes;
  const utf16 =
    first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : undefined;
  const encoding = utf16 ?? "utf-8";
  if (utf16 === undefined && bytes.includes(0)) {
    return { problem: "not UTF-8: it contains zero bytes, like UTF-16 without a byte order mark" };
  }
  const text = decoded(bytes, encoding);
  if (text !== undefined) return { value: text };
  if (utf16 !== undefined) return { problem: "it has a UTF-16 byte order mark, but is not valid UTF-16" };
  return { problem: `line ${firstInvalidLine(bytes)} is not in UTF-8; save the file as UTF-8` };
}

function decoded(bytes: Uint8Array, encoding: string): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function firstInvalidLine(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; ; line++) {
    const end = bytes.indexOf(NEW_LINE, start);
    if (end < 0 || decoded(bytes.subarray(start, end), "utf-8") === undefined) return line;
    start = end + 1;
  }
}
