/** A JSON tokenizer over bytes. Numbers stay text, so no digit is lost, and no object is built from user input. */

import { decodeUtf8 } from "@quorate/base";
import { MAX_DEPTH } from "@quorate/proto";
import { lenientUtf8 } from "./decoders.ts";
import { bytesOf } from "./json-buffer.ts";
import { JsonError } from "./json-error.ts";
import { Char, endOfPlain, isWhitespace, isWord, JsonExtent } from "./json-extent.ts";

/** How much of an invalid token an error message quotes. */
const MAX_QUOTED_BYTES = 100;
/** The limit on the characters of a number, which is ample for any 64-bit integer. */
const MAX_NUMBER_LENGTH = 40;
const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
const LINE_BREAKS = /[\r\n]/g;
const LINE_FEED = 0x0a;
const LONE_SURROGATE = /\p{Surrogate}/u;

export class JsonTokens {
  readonly #text: Uint8Array;
  #at = 0;

  constructor(text: Uint8Array) {
    this.#text = text;
  }

  /** The next character that is not whitespace; -1 at the end. */
  peek(): number {
    const text = this.#text;
    while (this.#at < text.length && isWhitespace(text[this.#at]!)) this.#at++;
    return text[this.#at] ?? -1;
  }

  /** Skips whitespace, and returns the position of the next token for use with `failAt` and `tokenAt`. */
  next(): number {
    this.peek();
    return this.#at;
  }

  /** Skips `character` if it comes next. */
  consume(character: number): boolean {
    if (this.peek() !== character) return false;
    this.#at++;
    return true;
  }

  /**
   * Skips `character`.
   * @throws JsonError if something else comes next.
   */
  expect(character: number): void {
    if (!this.consume(character)) this.unexpected();
  }

  /** Skips true, false or null if it comes next. */
  consumeWord(word: "true" | "false" | "null"): boolean {
    const start = this.next();
    for (let i = 0; i < word.length; i++) if (this.#text[start + i] !== word.charCodeAt(i)) return false;
    return this.#consumeUpTo(start + word.length);
  }

  /**
   * Reads a string and removes its line breaks, which base64 may have. The result may be a view of the input. Returns
   * undefined if the next token is not a string.
   * @throws JsonError
   */
  unwrappedBytes(): Uint8Array | undefined {
    if (this.peek() !== Char.Quote) return undefined;
    return this.#plain() ?? bytesOf(this.#escaped().replace(LINE_BREAKS, ""));
  }

  /**
   * Reads a string. Returns undefined if the next token is not a string.
   * @throws JsonError if the string is malformed or not UTF-8.
   */
  text(): string | undefined {
    if (this.peek() !== Char.Quote) return undefined;
    const start = this.#at;
    const plain = this.#plain();
    if (plain === undefined) return this.#escaped();
    if (plain.some((character) => character < 0x20)) this.failAt(start, "invalid character in string", "syntax error ");
    return decodeUtf8(plain) ?? this.failAt(start, "invalid UTF-8 in string", "syntax error ");
  }

  /** Reads an integer, quoted or not; undefined for any other token. */
  integer(): bigint | undefined {
    return wholeNumber(this.text() ?? this.#word());
  }

  /**
   * Skips any value without building it.
   * @param depth the nesting depth of the object or array that contains the value.
   * @throws JsonError
   */
  skip(depth: number): void {
    const first = this.peek();
    if (first === Char.Quote) return this.#skipString();
    if (first !== Char.OpenObject && first !== Char.OpenArray) return this.#skipWord();
    if (depth >= MAX_DEPTH) this.failAt(this.#at, `values are nested more than ${MAX_DEPTH} deep`);
    const close = first === Char.OpenObject ? Char.CloseObject : Char.CloseArray;
    this.#at++;
    if (this.consume(close)) return;
    do {
      if (first === Char.OpenObject) {
        this.#skipString();
        this.expect(Char.Colon);
      }
      this.skip(depth + 1);
    } while (this.consume(Char.Comma));
    this.expect(close);
  }

  /** The source text of the token at `at`, truncated if it is long. */
  tokenAt(at: number): string {
    const isShort = isWord(this.#text[at] ?? 0) || this.#text[at] === Char.Quote;
    const end = isShort ? this.#endOf(at) : at + 1;
    return lenientUtf8.decode(this.#text.subarray(at, Math.min(end, at + MAX_QUOTED_BYTES)));
  }

  /** Throws a JsonError that reports the next token as unexpected. */
  unexpected(): never {
    const at = this.next();
    if (at === this.#text.length) throw new JsonError("BadJson", "unexpected EOF");
    return this.failAt(at, `unexpected token ${this.tokenAt(at)}`, "syntax error ");
  }

  /** Throws a JsonError for the position `at`, in the format of Go's protojson. */
  failAt(at: number, what: string, kind = ""): never {
    let line = 1;
    let lineStart = 0;
    for (let i = 0; i < at; i++) {
      if (this.#text[i] !== LINE_FEED) continue;
      line++;
      lineStart = i + 1;
    }
    const column = lenientUtf8.decode(this.#text.subarray(lineStart, at)).length + 1;
    throw new JsonError("BadJson", `proto: ${kind}(line ${line}:${column}): ${what}`);
  }

  #skipString(): void {
    const end = this.peek() === Char.Quote ? endOfString(this.#text, this.#at) : -1;
    if (end < 0) this.unexpected();
    this.#at = end;
  }

  #skipWord(): void {
    const end = endOfNumber(this.#text, this.#at);
    if (end >= 0 && this.#consumeUpTo(end)) return;
    if (!this.consumeWord("true") && !this.consumeWord("false") && !this.consumeWord("null")) this.unexpected();
  }

  /** Advances to `end` and returns true, unless the current unquoted token continues past that position. */
  #consumeUpTo(end: number): boolean {
    if (end < this.#text.length && isWord(this.#text[end]!)) return false;
    this.#at = end;
    return true;
  }

  /** The bytes of the next string; undefined if it has escapes or is unterminated. */
  #plain(): Uint8Array | undefined {
    const start = this.#at + 1;
    const end = endOfPlain(this.#text, start);
    if (this.#text[end] !== Char.Quote) return undefined;
    this.#at = end + 1;
    return this.#text.subarray(start, end);
  }

  #escaped(): string {
    const start = this.#at;
    const end = this.#endOf(start);
    const value = String(this.#parse(start, end));
    if (LONE_SURROGATE.test(value)) return this.failAt(start, "invalid escape code in string", "syntax error ");
    this.#at = end;
    return value;
  }

  #parse(start: number, end: number): unknown {
    try {
      return JSON.parse(decodeUtf8(this.#text.subarray(start, end)) ?? "");
    } catch {
      this.#at = start;
      return this.unexpected();
    }
  }

  #endOf(start: number): number {
    const end = new JsonExtent().find(this.#text, start);
    return end < 0 ? this.#text.length : end;
  }

  /** The source text of a number, true, false or null; "" if something else comes next. */
  #word(): string {
    const start = this.next();
    while (this.#at < this.#text.length && isWord(this.#text[this.#at]!)) this.#at++;
    return lenientUtf8.decode(this.#text.subarray(start, this.#at));
  }
}

/** The value of a JSON number in any notation; undefined unless it is an integer. */
function wholeNumber(text: string): bigint | undefined {
  const match = text.length > MAX_NUMBER_LENGTH ? null : NUMBER.exec(text);
  if (match === null) return undefined;
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = match;
  const digits = whole + fraction;
  const shift = Number(exponent) - fraction.length;
  if (shift >= 0) return shift > MAX_NUMBER_LENGTH ? undefined : BigInt(sign + digits + "0".repeat(shift));
  return /[1-9]/.test(digits.slice(shift)) ? undefined : BigInt(`${sign}0${digits.slice(0, shift)}`);
}

// The rest of this file skips ignored fields. It validates strings and numbers without building their values.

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
function endOfString(text: Uint8Array, at: number): number {
  for (let i = at + 1; i < text.length; i++) {
    const character = text[i]!;
    if (character === Char.Quote) return i + 1;
    if (character < FIRST_PRINTABLE) return -1;
    if (character === Char.Backslash && !isEscape(text, ++i)) return -1;
  }
  return -1;
}

/** The position after the number that starts at `at`, or -1 if there is none. */
function endOfNumber(text: Uint8Array, at: number): number {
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
