/**
 * Finds the end of a JSON value that arrives in chunks. It tracks only strings and brackets, and leaves validation to
 * the parser.
 */

/** JSON's structural characters. */
export const Char = {
  Quote: 0x22,
  Comma: 0x2c,
  Colon: 0x3a,
  Backslash: 0x5c,
  OpenArray: 0x5b,
  CloseArray: 0x5d,
  OpenObject: 0x7b,
  CloseObject: 0x7d,
} as const;

/**
 * `endOfPlain` scans this many bytes with a simple loop before it switches to `indexOf`. Most strings are shorter than
 * this, and so is a line of wrapped base64.
 */
const NEAR_BYTES = 96;

/** Returns true for a space, tab, line feed or carriage return. */
export function isWhitespace(character: number): boolean {
  return character === 0x20 || character === 0x0a || character === 0x0d || character === 0x09;
}

/** Whether a character can be part of a bare token: a number, true, false, null, or garbage. */
export function isWord(character: number): boolean {
  switch (character) {
    case Char.Quote:
    case Char.Comma:
    case Char.Colon:
    case Char.OpenArray:
    case Char.CloseArray:
    case Char.OpenObject:
    case Char.CloseObject:
      return false;
    default:
      return !isWhitespace(character);
  }
}

/** Finds the end of one JSON value. The first call of `find` must start at the value's first character. */
export class JsonExtent {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  #isInWord = false;

  /** Scans from `at`. Returns the position after the value, or -1 if it continues beyond `text`. */
  find(text: Uint8Array, at: number): number {
    for (let i = at; i < text.length; i++) {
      if (this.#isInString) {
        i = this.#skipString(text, i);
        if (!this.#isInString && this.#depth === 0) return i + 1;
      } else if (this.#isInWord) {
        if (!isWord(text[i]!)) return i;
      } else if (this.#open(text[i]!)) return i + 1;
    }
    return -1;
  }

  /** Handles a character outside strings. Returns true if it ends the value. */
  #open(character: number): boolean {
    switch (character) {
      case Char.Quote:
        this.#isInString = true;
        return false;
      case Char.OpenArray:
      case Char.OpenObject:
        this.#depth++;
        return false;
      case Char.CloseArray:
      case Char.CloseObject:
        return --this.#depth <= 0;
      default:
        if (this.#depth > 0) return false;
        this.#isInWord = isWord(character);
        return !this.#isInWord;
    }
  }

  /** Returns the position of the closing quote, or the end of the text if the string continues. */
  #skipString(text: Uint8Array, at: number): number {
    let i = this.#isEscaped ? at + 1 : at;
    this.#isEscaped = false;
    for (i = endOfPlain(text, i); i < text.length; i = endOfPlain(text, i + 2)) {
      if (text[i] === Char.Quote) {
        this.#isInString = false;
        return i;
      }
      // Skips the character after the backslash, which may arrive in the next chunk.
      this.#isEscaped = i + 1 === text.length;
    }
    return text.length;
  }
}

/**
 * Returns the position of the first quote or backslash from `at` on, or the length of the text if there is none. The
 * time taken is proportional to the distance from `at`.
 */
export function endOfPlain(text: Uint8Array, at: number): number {
  const near = Math.min(text.length, at + NEAR_BYTES);
  for (let i = at; i < near; i++) if (text[i] === Char.Quote || text[i] === Char.Backslash) return i;
  // `indexOf` is much faster than a loop. It searches windows of growing size, because searching all the way to the
  // closing quote after each escape would take quadratic time.
  for (let from = near, size = 4 * NEAR_BYTES; from < text.length; from += size, size *= 2) {
    const window = text.subarray(from, from + size);
    const quote = window.indexOf(Char.Quote);
    const backslash = window.indexOf(Char.Backslash);
    if (backslash >= 0 && (quote < 0 || backslash < quote)) return from + backslash;
    if (quote >= 0) return from + quote;
  }
  return text.length;
}
