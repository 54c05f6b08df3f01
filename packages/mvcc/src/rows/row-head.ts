/** Reads what the index needs from a row, an encoded KeyValue, without touching the value or copying the key. */
import { ProtoError, Reader } from "@quorate/proto";
import { MvccError } from "../errors.ts";

export type RowHead = { keyStart: number; keyEnd: number; created: number; version: number; lease: bigint };

const TAG_KEY = 10;
const TAG_CREATE_REVISION = 16;
const TAG_VERSION = 32;
const TAG_LEASE = 48;

/**
 * @throws MvccError `Corrupt`.
 */
export function readRowHead(row: Uint8Array): RowHead {
  const head = { keyStart: 0, keyEnd: 0, created: 0, version: 0, lease: 0n };
  try {
    const r = new Reader(row);
    for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
      if (tag === TAG_KEY) {
        const length = r.length();
        head.keyStart = r.pos;
        r.pos += length;
        head.keyEnd = r.pos;
      } else if (tag === TAG_CREATE_REVISION) head.created = r.int();
      else if (tag === TAG_VERSION) head.version = r.int();
      else if (tag === TAG_LEASE) head.lease = r.signedId();
      else r.skip(tag, 0);
    }
  } catch (error) {
    if (error instanceof ProtoError) throw new MvccError("Corrupt", "mvcc: a row is not a KeyValue", error);
    throw error;
  }
  return head;
}
