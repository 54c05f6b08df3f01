/** Reads JSON token by token out of bytes. Strings come as bytes, numbers as text: nothing loses digits, and no object is made of what users write. */
import { MAX_DEPTH } from "@quorate/proto";
import { JsonError } from "./json-error.ts";
import { Char, endOfPlain, isBlank, isWord, JsonExtent } from "./json-extent.ts";
import { endOfNumber, endOfString } from "./json-scalars.ts";
import { bytesOf } from "./long-text.ts";

/** How much of a wrong token is repeated to the client. */
const MAX_QUOTED_BYTES = 100;
/** No 64-bit number has more digits. */
const MAX_NUMBER_LENGTH = 40;
const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
const LINE_BREAKS = /[\r\n]/g;
const LINE_FEED = 0x0a;
const HALF_OF_A_PAIR = /\p{Surrogate}/u;

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder("utf-8", { ignoreBOM: true });

export class JsonTokens {
  readonly #text: Uint8Array;
  #at = 0;

  constructor(text: Uint8Array) {
    this.#text = text;
  }

  /** The next character that is not blank; -1 at the end. */
  peek(): number {
    const text = this.#text;
    while (this.#at < text.length && isBlank(text[this.#at]!)) this.#at++;
    return text[this.#at] ?? -1;
  }

  /** Where the next token begins: for `failAt` and `tokenAt`. */
  next(): number {
    this.peek();
    return this.#at;
  }

  /** Steps over `character` where it comes next. */
  takes(character: number): boolean {
    if (this.peek() !== character) return false;
    this.#at++;
    return true;
  }

  /** @throws JsonError where something else comes next. */
  expect(character: number): void {
    if (!this.takes(character)) this.unexpected();
  }

  /** Steps over true, false or null where it comes next. */
  takesWord(word: "true" | "false" | "null"): boolean {
    const start = this.next();
    for (let i = 0; i < word.length; i++) if (this.#text[start + i] !== word.charCodeAt(i)) return false;
    return this.#takesUpTo(start + word.length);
  }

  /**
   * A string without its line breaks, which base64 may have; perhaps a view of the text. Undefined if no string comes next.
   * @throws JsonError
   */
  unwrappedBytes(): Uint8Array | undefined {
    if (this.peek() !== Char.Quote) return undefined;
    return this.#plain() ?? bytesOf(this.#escaped().replace(LINE_BREAKS, ""));
  }

  /** A string; undefined where none comes next. @throws JsonError where it is not UTF-8. */
  text(): string | undefined {
    if (this.peek() !== Char.Quote) return undefined;
    const start = this.#at;
    const plain = this.#plain();
    if (plain === undefined) return this.#escaped();
    if (plain.some((character) => character < 0x20)) this.failAt(start, "invalid character in string", "syntax error ");
    try {
      return utf8.decode(plain);
    } catch {
      return this.failAt(start, "invalid UTF-8 in string", "syntax error ");
    }
  }

  /** A whole number, or a string that holds one; undefined where something else came. */
  integer(): bigint | undefined {
    return wholeNumber(this.text() ?? this.#word());
  }

  /** Skips any value without building it. @param depth of the object that holds it. @throws JsonError */
  skip(depth: number): void {
    const first = this.peek();
    if (first === Char.Quote) return this.#skipString();
    if (first !== Char.OpenObject && first !== Char.OpenArray) return this.#skipWord();
    if (depth >= MAX_DEPTH) this.failAt(this.#at, `values are nested more than ${MAX_DEPTH} deep`);
    const close = first === Char.OpenObject ? Char.CloseObject : Char.CloseArray;
    this.#at++;
    if (this.takes(close)) return;
    do {
      if (first === Char.OpenObject) {
        this.#skipString();
        this.expect(Char.Colon);
      }
      this.skip(depth + 1);
    } while (this.takes(Char.Comma));
    this.expect(close);
  }

  /** The token at `at` as it stands there; of a long one the beginning. */
  tokenAt(at: number): string {
    const isShort = isWord(this.#text[at] ?? 0) || this.#text[at] === Char.Quote;
    const end = isShort ? this.#endOf(at) : at + 1;
    return lenient.decode(this.#text.subarray(at, Math.min(end, at + MAX_QUOTED_BYTES)));
  }

  /** @throws JsonError about the next token, which cannot stand there. */
  unexpected(): never {
    const at = this.next();
    if (at === this.#text.length) throw new JsonError("BadJson", "unexpected EOF");
    return this.failAt(at, `unexpected token ${this.tokenAt(at)}`, "syntax error ");
  }

  /** @throws JsonError about what stands at `at`, in protobuf's words. */
  failAt(at: number, what: string, kind = ""): never {
    let line = 1;
    let lineStart = 0;
    for (let i = 0; i < at; i++) {
      if (this.#text[i] !== LINE_FEED) continue;
      line++;
      lineStart = i + 1;
    }
    const column = lenient.decode(this.#text.subarray(lineStart, at)).length + 1;
    throw new JsonError("BadJson", `proto: ${kind}(line ${line}:${column}): ${what}`);
  }

  #skipString(): void {
    const end = this.peek() === Char.Quote ? endOfString(this.#text, this.#at) : -1;
    if (end < 0) this.unexpected();
    this.#at = end;
  }

  #skipWord(): void {
    const end = endOfNumber(this.#text, this.#at);
    if (end >= 0 && this.#takesUpTo(end)) return;
    if (!this.takesWord("true") && !this.takesWord("false") && !this.takesWord("null")) this.unexpected();
  }

  /** Moves to `end` if a word ends there. */
  #takesUpTo(end: number): boolean {
    if (end < this.#text.length && isWord(this.#text[end]!)) return false;
    this.#at = end;
    return true;
  }

  /** The octets of the string that comes next; undefined where it has escapes, or no end. */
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
    if (HALF_OF_A_PAIR.test(value)) return this.failAt(start, "invalid escape code in string", "syntax error ");
    this.#at = end;
    return value;
  }

  #parse(start: number, end: number): unknown {
    try {
      return JSON.parse(utf8.decode(this.#text.subarray(start, end)));
    } catch {
      this.#at = start;
      return this.unexpected();
    }
  }

  #endOf(start: number): number {
    const end = new JsonExtent().find(this.#text, start);
    return end < 0 ? this.#text.length : end;
  }

  /** A number, true, false or null as it stands there; "" where something else comes next. */
  #word(): string {
    const start = this.next();
    while (this.#at < this.#text.length && isWord(this.#text[this.#at]!)) this.#at++;
    return lenient.decode(this.#text.subarray(start, this.#at));
  }
}

/** The value of a JSON number that has no fraction, however it is written. */
function wholeNumber(text: string): bigint | undefined {
  const match = text.length > MAX_NUMBER_LENGTH ? null : NUMBER.exec(text);
  if (match === null) return undefined;
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = match;
  const digits = whole + fraction;
  const shift = Number(exponent) - fraction.length;
  if (shift >= 0) return shift > MAX_NUMBER_LENGTH ? undefined : BigInt(sign + digits + "0".repeat(shift));
  return /[1-9]/.test(digits.slice(shift)) ? undefined : BigInt(`${sign}0${digits.slice(0, shift)}`);
}
