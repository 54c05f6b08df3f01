/**
 * Escapes bytes as one unambiguous line of text. A backslash is doubled. Invalid UTF-8, invisible characters, and text
 * that is not in Unicode's normal form NFC become `\xNN`. Two keys therefore never look alike because of control
 * characters, direction marks or normalization.
 */
import { concatBytes, decodeUtf8 } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";

/** Matches and captures one escape sequence that `escapeBytes` writes. */
export const ESCAPE = /(\\\\|\\x[0-9a-fA-F]{2})/;
/** Matches invisible characters other than the plain space. U+2800 is the blank Braille pattern. */
export const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu;
/** A character and what combines with it: marks, and Hangul's vowels and final consonants. */
const CLUSTER = /(.)([\p{M}\u1160-\u11ff]*)/gsu;
const FIRST_MARKS = /^\p{M}+/u;

export function escapeBytes(bytes: Uint8Array): string {
  const whole = decodeUtf8(bytes);
  if (whole !== undefined) return escapeUtf8(whole);
  let text = "";
  let valid = "";
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at]!;
    const end = Math.min(bytes.length, at + (first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4));
    const character = decodeUtf8(bytes.subarray(at, end));
    if (character === undefined) text += escapeUtf8(valid) + hexEscape(first);
    valid = character === undefined ? "" : valid + character;
    at = character === undefined ? at + 1 : end;
  }
  return text + escapeUtf8(valid);
}

/** The inverse of `escapeBytes`. A backslash that starts no escape stands for itself. */
export function unescapeBytes(text: string): Uint8Array {
  const parts = text.split(ESCAPE).map((part, i) => {
    if (i % 2 === 0) return encodeUtf8(part);
    return Uint8Array.of(part === "\\\\" ? 0x5c : Number.parseInt(part.slice(2), 16));
  });
  return concatBytes(parts);
}

/** Escapes a name or message for display. The result is never parsed again, so backslashes are not doubled. */
export function escapeText(text: string): string {
  // Escape leading combining marks, such as accents, which would attach to whatever is shown before the text.
  const rest = text.replace(FIRST_MARKS, escapeAll);
  return (isNormal(rest) ? rest : rest.replace(CLUSTER, escapeCluster)).replace(INVISIBLE, escapeAll);
}

/** Escapes the spaces at both ends, which nothing else would show. */
export function escapeOuterSpaces(text: string): string {
  return text.replace(/^ +|(?<! ) +$/g, escapeAll);
}

export function escapeAll(text: string): string {
  return Array.from(encodeUtf8(text), hexEscape).join("");
}

function escapeCluster(cluster: string, base: string, marks: string): string {
  return isNormal(cluster) ? cluster : (isNormal(base) ? base : escapeAll(base)) + escapeAll(marks);
}

function isNormal(text: string): boolean {
  return text.normalize() === text;
}

function escapeUtf8(text: string): string {
  return escapeText(text.replaceAll("\\", "\\\\"));
}

function hexEscape(byte: number): string {
  return `\\x${Uint8Array.of(byte).toHex()}`;
}
