/** Base64 between byte arrays, with a codec that works in any runtime. The server uses Node's faster codec instead. */

export type Base64 = {
  /** Encodes `bytes` into `out` starting at `at`, where `encodedSize(bytes.length)` bytes must be free. */
  readonly encode: (bytes: Uint8Array, out: Uint8Array, at: number) => void;
  /** Decodes standard or URL-safe base64 into `size` bytes of `out` at `at`. Returns false if `text` is invalid. */
  readonly decode: (text: Uint8Array, size: number, out: Uint8Array, at: number) => boolean;
};

const PADDING = 0x3d;
const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const URL_SAFE = `${ALPHABET.slice(0, -2)}-_`;
/** The value of each character; -1 if it is in neither alphabet. */
const DIGITS = Int8Array.from({ length: 256 }, (_, code) =>
  Math.max(...[ALPHABET, URL_SAFE].map((alphabet) => alphabet.indexOf(String.fromCharCode(code)))),
);

/** The decoded size of `text`, padded or not; -1 if its length is invalid. */
export function decodedSize(text: Uint8Array): number {
  let end = text.length;
  for (let padding = 0; padding < 2 && end > 0 && text[end - 1] === PADDING; padding++) end--;
  return end % 4 === 1 || (end < text.length && text.length % 4 !== 0) ? -1 : Math.floor((end * 3) / 4);
}

/** The encoded size of `length` bytes. */
export function encodedSize(length: number): number {
  return Math.ceil(length / 3) * 4;
}

export const WEB_BASE64: Base64 = {
  encode: (bytes, out, at) => {
    for (let i = 0, to = at; i < bytes.length; i += 3) {
      const left = bytes.length - i;
      const group = (bytes[i]! << 16) | (left > 1 ? bytes[i + 1]! << 8 : 0) | (left > 2 ? bytes[i + 2]! : 0);
      for (let k = 0; k < 4; k++) out[to++] = k > left ? PADDING : ALPHABET.charCodeAt((group >>> (18 - 6 * k)) & 63);
    }
  },
  decode: (text, size, out, at) => {
    for (let i = 0, to = at, held = 0, bits = 0; to < at + size; i++) {
      const digit = DIGITS[text[i]!]!;
      if (digit < 0) return false;
      held = (held << 6) | digit;
      bits += 6;
      if (bits < 8) continue;
      bits -= 8;
      out[to++] = held >>> bits;
    }
    return true;
  },
};
