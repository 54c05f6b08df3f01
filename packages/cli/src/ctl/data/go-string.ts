/** Go's string literals, in which etcdctl writes and reads arbitrary bytes. */
import { concatBytes, decodeUtf8 } from "@quorate/base";
import { printable, quote } from "@quorate/flags";
import { encodeUtf8 } from "@quorate/proto";
import { usageError } from "../failure.ts";
import { shown } from "../text.ts";

const PART = /[^\\]+|\\(?:x[\da-fA-F]{2}|[0-3][0-7]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|.?)/gs;
const SIMPLE: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13, '"': 34, "\\": 92 };

export function goQuote(bytes: Uint8Array): string {
  const text = decodeUtf8(bytes);
  return text === undefined ? `"${shown(bytes).replaceAll('"', '\\"')}"` : printable(quote(text));
}

/** Decodes the escapes in a Go string literal. `body` is the text between the double quotes. */
export function goUnquote(body: string): Uint8Array {
  return concatBytes(
    Array.from(body.matchAll(PART), ([part]) => (part[0] === "\\" ? unescaped(part) : encodeUtf8(part))),
  );
}

function unescaped(sequence: string): Uint8Array {
  const kind = sequence[1] ?? "";
  if (sequence.length <= 2) {
    const byte = SIMPLE[kind];
    if (byte !== undefined) return Uint8Array.of(byte);
  } else if (/\d/.test(kind)) return Uint8Array.of(Number.parseInt(sequence.slice(1), 8));
  else {
    const code = Number.parseInt(sequence.slice(2), 16);
    if (kind === "x") return Uint8Array.of(code);
    if (code < 0xd800 || (code > 0xdfff && code <= 0x10ffff)) return encodeUtf8(String.fromCodePoint(code));
  }
  throw usageError(`${sequence} is not a valid escape; write \\\\ for a backslash`);
}
