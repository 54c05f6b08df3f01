/** Implements base64 with Node's codec, which is three times as fast as a loop. Values often reach a megabyte. */
import { type Base64, encodedSize } from "@quorate/protojson";

export const NODE_BASE64: Base64 = {
  encode: (bytes, out, at) => {
    bufferOf(out, at, encodedSize(bytes.length)).write(bufferOf(bytes, 0, bytes.length).toString("base64"), "latin1");
  },
  // Node silently skips invalid characters, so invalid input is detected by an output that is too short.
  decode: (text, size, out, at) =>
    bufferOf(out, at, size).write(bufferOf(text, 0, text.length).toString("latin1"), "base64") === size,
};

/** A Buffer view of the same memory. */
function bufferOf(bytes: Uint8Array, at: number, length: number): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + at, length);
}
