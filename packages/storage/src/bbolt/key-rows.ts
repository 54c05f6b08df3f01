/**
 * Checks the rows of etcd's bucket `key`. bbolt has no checksums, and a snapshot's SHA-256 also covers any damage that
 * the member had when it was saved. A member that got such a row would fail at its start, or at each read of the key.
 */
import { decodeKeyValue, ProtoError } from "@quorate/proto";
import { BboltError } from "./errors.ts";
import type { Pair } from "./writer.ts";

/** A revision has 8 bytes, "_" and 8 more bytes. A "t" follows if the row is a deletion. */
const REVISION_BYTES = 17;
const SEPARATOR = 0x5f;
const TOMBSTONE = 0x74;

/** @throws BboltError */
export function checkKeyRow({ key, value }: Pair): void {
  if (!isRevision(key)) throw badRow(key, "has no valid revision");
  try {
    decodeKeyValue(value);
  } catch (error) {
    throw error instanceof ProtoError ? badRow(key, `is no key-value pair: ${error.message}`) : error;
  }
}

function badRow(key: Uint8Array, problem: string): BboltError {
  return new BboltError("BadRow", `the row ${key.subarray(0, REVISION_BYTES + 1).toHex()} of bucket "key" ${problem}`);
}

function isRevision(key: Uint8Array): boolean {
  if (key.length !== (key[REVISION_BYTES] === TOMBSTONE ? REVISION_BYTES + 1 : REVISION_BYTES)) return false;
  return key[8] === SEPARATOR && isSafeAt(key, 0) && isSafeAt(key, 9);
}

/** Whether the big-endian uint64 at `at` is below 2^53. */
function isSafeAt(key: Uint8Array, at: number): boolean {
  return key[at] === 0 && key[at + 1]! < 0x20;
}
