/** Decodes a text file, which must be UTF-8, with or without a byte order mark. */
import { decodeUtf8 } from "@quorate/base";
import type { Parsed } from "@quorate/flags";

const NEW_LINE = 0x0a;

/** Returns the text without the byte order mark. */
export function decodeText(bytes: Uint8Array): Parsed<string> {
  const text = textOf(bytes);
  if (text !== undefined) return { value: text.replace(/^\uFEFF/, "") };
  return { problem: `line ${firstInvalidLine(bytes)} is not in UTF-8; save the file as UTF-8` };
}

/** ASCII in UTF-16 is valid UTF-8, but has zero bytes. */
function textOf(bytes: Uint8Array): string | undefined {
  return bytes.includes(0) ? undefined : decodeUtf8(bytes);
}

function firstInvalidLine(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; ; line++) {
    const end = bytes.indexOf(NEW_LINE, start);
    if (end < 0 || textOf(bytes.subarray(start, end)) === undefined) return line;
    start = end + 1;
  }
}
