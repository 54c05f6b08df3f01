/** Converts keys and values to text. Terminal output escapes control characters, and JSON preserves every byte. */
import { decodeUtf8, idToHex } from "@quorate/base";
import { printable } from "@quorate/flags";

/** East Asian scripts and emoji take two columns. */
const WIDE =
  /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff00-\uff60\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/gu;

/** Escapes data as one line for a terminal. In binary data, bytes other than printable ASCII become `\xNN`. */
export function shown(data: string | Uint8Array): string {
  if (typeof data === "string") return printable(data);
  const text = decodeUtf8(data);
  return text === undefined ? Array.from(data, shownByte).join("") : printable(text);
}

/** Like `shown`, but text keeps its line breaks and tabs. */
export function shownLines(data: string | Uint8Array): string {
  const text = typeof data === "string" ? data : decodeUtf8(data);
  return text === undefined ? shown(data) : text.replaceAll(/[^\n\t]+/g, printable);
}

export function columnsOf(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : [...text.replaceAll(WIDE, "  ")].length;
}

/** Returns bytes in their JSON form: a string if they are UTF-8, and otherwise an object with their base64. */
export function jsonBytes(bytes: Uint8Array): string | { readonly base64: string } {
  return decodeUtf8(bytes) ?? { base64: bytes.toBase64() };
}

/** Formats a value as JSON. Byte arrays are converted by `jsonBytes`, and IDs become hexadecimal strings. */
export function jsonOf(value: unknown): string {
  // `JSON.stringify` has already called `toJSON`, which turns a Buffer into a plain object. So read the original value
  // from `this` instead of using `converted`.
  return JSON.stringify(value, function (this: Record<string, unknown>, name: string, converted: unknown) {
    const field = this[name];
    if (field instanceof Uint8Array) return jsonBytes(field);
    return typeof field === "bigint" ? idToHex(BigInt.asUintN(64, field)) : converted;
  });
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function shownByte(byte: number): string {
  const isPlain = byte >= 0x20 && byte < 0x7f && byte !== 0x5c;
  return isPlain ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, "0")}`;
}
