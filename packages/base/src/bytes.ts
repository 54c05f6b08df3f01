/** Byte arrays: comparing, joining, hex, freeing. `subarray` shares memory, `slice` copies. */

/** A shared empty array. Sharing is safe because it has no bytes to modify. */
export const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

/** Unlike `instanceof`, this also accepts an array of another realm, such as a test runner's sandbox. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

/** Compares two byte strings lexicographically. The result is negative if `a` sorts first, and 0 if they are equal. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const n = Math.min(a.length, b.length);
  for (let i = 0; i < n; i++) {
    const d = a[i]! - b[i]!;
    if (d !== 0) return d;
  }
  return a.length - b.length;
}

/** True when both hold the same bytes. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** A new array with all parts one after the other. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const out = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    out.set(part, at);
    at += part.length;
  }
  return out;
}

/**
 * Returns the range end of `prefix`: the first key that sorts after all keys with that prefix. Returns "\0" if no such
 * key exists.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return new Uint8Array(1);
  const end = Uint8Array.from(prefix.subarray(0, last + 1));
  end[last]!++;
  return end;
}

/**
 * Frees the buffer of `bytes` at once, provided that `bytes` covers the whole buffer. The caller must not use `bytes`
 * afterwards. Without this call, 64 MB of unused buffers would pile up and then trigger a full garbage collection.
 */
export function freeBytes(bytes: Uint8Array): void {
  if (bytes.length < LEAST_FREED_BYTES || bytes.length < bytes.buffer.byteLength) return;
  if ("transfer" in bytes.buffer) bytes.buffer.transfer(0);
}

/** Smaller buffers are left to the garbage collector, because freeing them costs more than it saves. */
const LEAST_FREED_BYTES = 16 * 1024;

/** A DataView that shares memory with `bytes`. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
