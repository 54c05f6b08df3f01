/** A text file as people save it: UTF-8 or UTF-16, with a byte order mark or, for UTF-8, without. */
import type { Parsed } from "@quorate/flags";

const NEW_LINE = 0x0a;

/** The text without its mark, or what it is instead. */
export function decodeText(bytes: Uint8Array): Parsed<string> {
  const [first, second] = bytes;
  const utf16 =
    first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : undefined;
  const encoding = utf16 ?? "utf-8";
  if (utf16 === undefined && bytes.includes(0)) {
    return { problem: "it is no text in UTF-8: it has zero bytes, as UTF-16 without a byte order mark has" };
  }
  const text = decoded(bytes, encoding);
  if (text !== undefined) return { value: text };
  if (utf16 !== undefined) return { problem: "it begins like a text in UTF-16, but is none" };
  return { problem: `line ${lineOfFault(bytes)} is not in UTF-8; save the file as UTF-8` };
}

function decoded(bytes: Uint8Array, encoding: string): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function lineOfFault(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; ; line++) {
    const end = bytes.indexOf(NEW_LINE, start);
    if (end < 0 || decoded(bytes.subarray(start, end), "utf-8") === undefined) return line;
    start = end + 1;
  }
}
