/**
 * Quotes bytes like Go's `%q`, which etcd uses for payloads: printable UTF-8 is kept and the rest is escaped. Tests
 * compare the output with etcd's transcripts, so it must match strconv.Quote exactly.
 */
import { decodeUtf8 } from "./utf8.ts";

const SHORT_ESCAPES: Readonly<Record<number, string>> = {
  7: "\\a",
  8: "\\b",
  9: "\\t",
  10: "\\n",
  11: "\\v",
  12: "\\f",
  13: "\\r",
  34: '\\"',
  92: "\\\\",
};

/** The bytes in double quotes. */
export function quoteBytes(bytes: Uint8Array): string {
  let text = '"';
  for (let i = 0; i < bytes.length;) {
    const rune = decodeRune(bytes, i);
    if (rune === undefined) {
      text += `\\x${hex(bytes[i]!, 2)}`;
      i++;
    } else {
      text += quoteRune(rune);
      i += rune < 0x80 ? 1 : rune < 0x800 ? 2 : rune < 0x10000 ? 3 : 4;
    }
  }
  return `${text}"`;
}

function quoteRune(rune: number): string {
  const short = SHORT_ESCAPES[rune];
  if (short !== undefined) return short;
  const char = String.fromCodePoint(rune);
  // Go's IsPrint: letters, marks, numbers, punctuation, symbols, and the ASCII space.
  if (/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(char)) return char;
  if (rune < 0x20 || rune === 0x7f) return `\\x${hex(rune, 2)}`;
  return rune < 0x10000 ? `\\u${hex(rune, 4)}` : `\\U${hex(rune, 8)}`;
}

/**
 * Decodes the code point at the given offset. Returns undefined for invalid UTF-8, including overlong forms and
 * surrogates (RFC 3629).
 */
function decodeRune(bytes: Uint8Array, at: number): number | undefined {
  const first = bytes[at]!;
  if (first < 0x80) return first;
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  return decodeUtf8(bytes.subarray(at, at + length))?.codePointAt(0);
}

function hex(value: number, width: number): string {
  return value.toString(16).padStart(width, "0");
}
