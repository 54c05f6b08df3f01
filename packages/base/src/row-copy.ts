/** Copies many rows of a bucket into one buffer. A backend does this on another thread (`Backend.copyRows`). */
import type { BucketName, CopiedRows, RowCopy } from "./ports.ts";

/**
 * Copies the rows that `read` returns with the expected length. Each array of the result has a buffer of its own.
 * @param read may return a row that is valid only until its next call.
 */
export function copyRows(
  { bucket, keys, spans, byteLength }: RowCopy,
  read: (bucket: BucketName, key: Uint8Array) => Uint8Array | undefined,
): CopiedRows {
  const bytes = new Uint8Array(byteLength);
  const isCopied = new Uint8Array(spans.length / 2);
  const key = new Uint8Array(keys.length / isCopied.length);
  for (let i = 0; i < isCopied.length; i++) {
    for (let at = 0; at < key.length; at++) key[at] = keys[i * key.length + at]!;
    const row = read(bucket, key);
    if (row === undefined || row.length !== spans[2 * i + 1]) continue;
    bytes.set(row, spans[2 * i]);
    isCopied[i] = 1;
  }
  return { bytes, isCopied };
}
