/** Checks the syntax of a JSON string or number without building its value, for fields that are ignored. */
import { Char } from "./json-extent.ts";

const MINUS = 0x2d;
const PLUS = 0x2b;
const DOT = 0x2e;
const ZERO = 0x30;
const LETTER_E = 0x65;
const LETTER_U = 0x75;
const LOWER_CASE = 0x20;
const FIRST_PRINTABLE = 0x20;
const ESCAPES = charactersOf('"\\/bfnrt');
const HEX_DIGITS = charactersOf("0123456789abcdefABCDEF");

/** The position after the string that starts at `at`, or -1 if it is malformed. */
export function endOfString(text: Uint8Array, at: number): number {
  for (let i = at + 1; i < text.length; i++) {
    const character = text[i]!;
    if (character === Char.Quote) return i + 1;
    if (character < FIRST_PRINTABLE) return -1;
    if (character === Char.Backslash && !isEscape(text, ++i)) return -1;
  }
  return -1;
}

/** The position after the number that starts at `at`, or -1 if there is none. */
export function endOfNumber(text: Uint8Array, at: number): number {
  const start = text[at] === MINUS ? at + 1 : at;
  let end = text[start] === ZERO ? start + 1 : endOfDigits(text, start);
  if (end >= 0 && text[end] === DOT) end = endOfDigits(text, end + 1);
  if (end < 0 || ((text[end] ?? 0) | LOWER_CASE) !== LETTER_E) return end;
  const hasSign = text[end + 1] === MINUS || text[end + 1] === PLUS;
  return endOfDigits(text, hasSign ? end + 2 : end + 1);
}

function endOfDigits(text: Uint8Array, at: number): number {
  let end = at;
  while (end < text.length && text[end]! >= ZERO && text[end]! <= ZERO + 9) end++;
  return end > at ? end : -1;
}

function isEscape(text: Uint8Array, at: number): boolean {
  if (text[at] !== LETTER_U) return ESCAPES.has(text[at]);
  for (let i = at + 1; i <= at + 4; i++) if (!HEX_DIGITS.has(text[i])) return false;
  return true;
}

function charactersOf(text: string): ReadonlySet<number | undefined> {
  return new Set(Array.from(text, (character) => character.charCodeAt(0)));
}
