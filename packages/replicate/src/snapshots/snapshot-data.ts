/**
 * The data of a snapshot: the members, followed by the application's state.
 *
 *   | length u32, big endian | members, JSON | state |
 */
import { decodeMembers, encodeMembers, type Members } from "../members.ts";

const LENGTH_BYTES = 4;

/** The bytes that precede the state. */
export function snapshotHead(members: Members): Uint8Array {
  return withLength(encodeMembers(members));
}

/** Splits snapshot data into members and state. The state shares the memory of `data`. Throws if it is malformed. */
export function splitSnapshot(data: Uint8Array): { readonly members: Members; readonly state: Uint8Array } {
  const [members, state] = splitLength(data);
  return { members: decodeMembers(members), state };
}

/** Prefixes a part with its length. */
export function withLength(part: Uint8Array): Uint8Array {
  const out = new Uint8Array(LENGTH_BYTES + part.length);
  new DataView(out.buffer).setUint32(0, part.length);
  out.set(part, LENGTH_BYTES);
  return out;
}

/** Splits off a part that `withLength` has prefixed. Returns that part and the remaining bytes. */
export function splitLength(data: Uint8Array): readonly [Uint8Array, Uint8Array] {
  const end = LENGTH_BYTES + new DataView(data.buffer, data.byteOffset, data.byteLength).getUint32(0);
  return [data.subarray(LENGTH_BYTES, end), data.subarray(end)];
}
