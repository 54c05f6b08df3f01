/**
 * Encodes UTF-8 into a message's buffer, whose size must be known first. Encoding never fails: half a surrogate pair
 * becomes U+FFFD, as everywhere on the web.
 */

const REPLACEMENT = 0xfffd;

/** Returns the size of `text` in UTF-8, in bytes. */
export function sizeUtf8(text: string): number {
  let size = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) size += 1;
    else if (unit < 0x800) size += 2;
    else if (isPair(text, i)) {
      size += 4;
      i++;
    } else size += 3;
  }
  return size;
}

/** Writes `text` at `at`, where `sizeUtf8(text)` bytes must be free. Returns the position after the text. */
export function writeUtf8(bytes: Uint8Array, at: number, text: string): number {
  let pos = at;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) bytes[pos++] = unit;
    else if (unit < 0x800) {
      bytes[pos++] = 0xc0 | (unit >> 6);
      bytes[pos++] = 0x80 | (unit & 0x3f);
    } else if (isPair(text, i)) {
      const code = 0x10000 + ((unit - 0xd800) << 10) + (text.charCodeAt(++i) - 0xdc00);
      bytes[pos++] = 0xf0 | (code >> 18);
      bytes[pos++] = 0x80 | ((code >> 12) & 0x3f);
      bytes[pos++] = 0x80 | ((code >> 6) & 0x3f);
      bytes[pos++] = 0x80 | (code & 0x3f);
    } else {
      const code = unit >= 0xd800 && unit < 0xe000 ? REPLACEMENT : unit;
      bytes[pos++] = 0xe0 | (code >> 12);
      bytes[pos++] = 0x80 | ((code >> 6) & 0x3f);
      bytes[pos++] = 0x80 | (code & 0x3f);
    }
  }
  return pos;
}

/** Encodes `text` as UTF-8. */
export function encodeUtf8(text: string): Uint8Array {
  const bytes = new Uint8Array(sizeUtf8(text));
  writeUtf8(bytes, 0, text);
  return bytes;
}

/** Whether the code units at i and i + 1 form a surrogate pair. */
function isPair(text: string, i: number): boolean {
  const unit = text.charCodeAt(i);
  if (unit < 0xd800 || unit >= 0xdc00) return false;
  const low = text.charCodeAt(i + 1);
  return low >= 0xdc00 && low < 0xe000;
}
