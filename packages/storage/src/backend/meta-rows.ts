/** The rows of bucket `meta` that the backend itself uses: the applied index and term, and raft's configuration. */
import { type AppliedPosition, type BackendReader, bytesFromLatin1, viewOf } from "@quorate/base";

export const CONSISTENT_INDEX_KEY: Uint8Array = bytesFromLatin1("consistent_index");
export const TERM_KEY: Uint8Array = bytesFromLatin1("term");
export const CONF_STATE_KEY: Uint8Array = bytesFromLatin1("confState");

/** Reads the index and term of the last applied entry. A missing row counts as 0; an invalid row gives undefined. */
export function appliedOf(reader: Pick<BackendReader, "get">): AppliedPosition | undefined {
  const index = uint64Of(reader.get("meta", CONSISTENT_INDEX_KEY));
  const term = uint64Of(reader.get("meta", TERM_KEY));
  return index === undefined || term === undefined ? undefined : { index, term };
}

export function uint64Bytes(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return bytes;
}

/** Decodes a big-endian uint64. Returns 0 if the row is missing, and undefined if it is not a safe integer. */
function uint64Of(bytes: Uint8Array | undefined): number | undefined {
  if (bytes === undefined) return 0;
  if (bytes.length !== 8) return undefined;
  const value = Number(viewOf(bytes).getBigUint64(0));
  return Number.isSafeInteger(value) ? value : undefined;
}
