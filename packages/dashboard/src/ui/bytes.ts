/**
 * Bytes as one line of text that hides nothing: a backslash is doubled, and bytes that are not UTF-8 or that encode an
 * invisible character become `\xNN`. So different keys never look alike through control or direction characters.
 */
import { concatBytes, toHex } from "@quorate/base";
import { decodeUtf8, encodeUtf8 } from "@quorate/proto";

/** One escape of `escapeBytes`, captured. */
export const ESCAPE = /(\\\\|\\x[0-9a-fA-F]{2})/;
const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;

export function escapeBytes(bytes: Uint8Array): string {
  const whole = decodeUtf8(bytes);
  if (whole !== undefined) return escapeUtf8(whole);
  let text = "";
  for (let at = 0; at < bytes.length; ) {
    const first = bytes[at]!;
    const end = Math.min(bytes.length, at + (first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4));
    const character = decodeUtf8(bytes, at, end);
    text += character === undefined ? hexEscape(first) : escapeUtf8(character);
    at = character === undefined ? at + 1 : end;
  }
  return text;
}

/** The inverse of `escapeBytes`. A backslash that starts no escape stands for itself. */
export function unescapeBytes(text: string): Uint8Array {
  const parts = text.split(ESCAPE).map((part, i) => {
    if (i % 2 === 0) return encodeUtf8(part);
    return Uint8Array.of(part === "\\\\" ? 0x5c : Number.parseInt(part.slice(2), 16));
  });
  return concatBytes(parts);
}

/** For names and messages, which are never read back: only invisible characters are escaped. */
export function escapeText(text: string): string {
  return text.replace(INVISIBLE, (character) => Array.from(encodeUtf8(character), hexEscape).join(""));
}

function escapeUtf8(text: string): string {
  return escapeText(text.replaceAll("\\", "\\\\"));
}

function hexEscape(byte: number): string {
  return `\\x${toHex(Uint8Array.of(byte))}`;
}
