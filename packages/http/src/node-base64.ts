/** Base64 from bytes to bytes by Node's own code, which takes a third of the time of a loop here: values of a megabyte are common. */

const PADDING = 0x3d;

/** How many octets `text` stands for, with padding or without; -1 where its length is wrong. */
export function decodedSize(text: Uint8Array): number {
  let end = text.length;
  for (let padding = 0; padding < 2 && end > 0 && text[end - 1] === PADDING; padding++) end--;
  return end % 4 === 1 || (end < text.length && text.length % 4 !== 0) ? -1 : Math.floor((end * 3) / 4);
}

/**
 * Writes the `size` octets that `text` stands for, in either alphabet, to `out` from `at` on.
 * @returns false where it is no base64: what does not belong there is left out, and what comes is too short.
 */
export function decodeBase64(text: Uint8Array, size: number, out: Uint8Array, at: number): boolean {
  return bufferOf(out, at, size).write(bufferOf(text, 0, text.length).toString("latin1"), "base64") === size;
}

/** Octets of the base64 of `length` octets. */
export function encodedSize(length: number): number {
  return Math.ceil(length / 3) * 4;
}

/** Writes `bytes` in base64 to `out` from `at` on, where there is room for `encodedSize(bytes.length)` octets. */
export function encodeBase64(bytes: Uint8Array, out: Uint8Array, at: number): void {
  bufferOf(out, at, encodedSize(bytes.length)).write(bufferOf(bytes, 0, bytes.length).toString("base64"), "latin1");
}

/** The same memory with Node's methods. */
function bufferOf(bytes: Uint8Array, at: number, length: number): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + at, length);
}
