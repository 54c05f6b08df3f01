/** Base64 between byte arrays. Node's codec is three times as fast as a loop, and values of a megabyte are common. */

const PADDING = 0x3d;

/** The decoded size of `text`, padded or not; -1 if its length is invalid. */
export function decodedSize(text: Uint8Array): number {
  let end = text.length;
  for (let padding = 0; padding < 2 && end > 0 && text[end - 1] === PADDING; padding++) end--;
  return end % 4 === 1 || (end < text.length && text.length % 4 !== 0) ? -1 : Math.floor((end * 3) / 4);
}

/**
 * Decodes `text`, in either alphabet, into `size` bytes of `out` starting at `at`. Returns false for invalid base64:
 * Node skips invalid characters, so the output is then too short.
 */
export function decodeBase64(text: Uint8Array, size: number, out: Uint8Array, at: number): boolean {
  return bufferOf(out, at, size).write(bufferOf(text, 0, text.length).toString("latin1"), "base64") === size;
}

/** The encoded size of `length` bytes. */
export function encodedSize(length: number): number {
  return Math.ceil(length / 3) * 4;
}

/** Encodes `bytes` into `out` starting at `at`, where `encodedSize(bytes.length)` bytes must be free. */
export function encodeBase64(bytes: Uint8Array, out: Uint8Array, at: number): void {
  bufferOf(out, at, encodedSize(bytes.length)).write(bufferOf(bytes, 0, bytes.length).toString("base64"), "latin1");
}

/** A Buffer view of the same memory. */
function bufferOf(bytes: Uint8Array, at: number, length: number): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + at, length);
}
