/** JSON as UTF-8 bytes: the encoding of the metadata that replicas store and exchange. */

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function toJson(value: unknown): Uint8Array<ArrayBuffer> {
  return encoder.encode(JSON.stringify(value));
}

/**
 * @throws SyntaxError
 */
export function fromJson(bytes: Uint8Array | undefined): unknown {
  return JSON.parse(decoder.decode(bytes));
}
