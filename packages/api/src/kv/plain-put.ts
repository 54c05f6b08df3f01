/**
 * The fast path for the put that nearly every client sends: a key, perhaps a value, and nothing else. Its bytes go into
 * the log unchanged, since decoding and encoding them would give the same bytes. Anything but the canonical encoding is
 * left to the codec.
 */
import { latin1FromBytes } from "@quorate/base";
import { singleKeyRange } from "@quorate/mvcc";
import { decodePutRequest, type PutRequest, sizeNumber } from "@quorate/proto";
import type { Action } from "../call-record/action.ts";

/** Tags of a PutRequest. */
const KEY = 10;
const VALUE = 18;
/** A canonically encoded PutRequest with a non-empty key, which needs no further validation. */
export class PlainPut {
  /** A view of the received bytes. */
  readonly bytes: Uint8Array;
  /** Bytes of key and value. */
  readonly payloadBytes: number;

  constructor(bytes: Uint8Array, payloadBytes: number) {
    this.bytes = bytes;
    this.payloadBytes = payloadBytes;
  }

  /** Describes the put for the limits and the audit log, without the cost of the views that `decode` creates. */
  describe(): Action {
    const keyBytes = lengthAt(this.bytes, 1);
    const keyAt = 1 + sizeNumber(keyBytes);
    const range = singleKeyRange(latin1FromBytes(this.bytes, keyAt, keyAt + keyBytes));
    const valueBytes = this.payloadBytes - keyBytes;
    return { kind: "write", op: { op: "put", range, valueBytes, lease: 0n }, isExempt: false };
  }

  /** Returns the key and the value as views of the request's bytes. */
  decode(): Pick<PutRequest, "key" | "value" | "lease"> {
    const { bytes } = this;
    const keyBytes = lengthAt(bytes, 1);
    const keyAt = 1 + sizeNumber(keyBytes);
    const value = bytes.subarray(bytes.length - (this.payloadBytes - keyBytes));
    return { key: bytes.subarray(keyAt, keyAt + keyBytes), value, lease: 0n };
  }
}

/** @throws ProtoError. */
export function decodePut(bytes: Uint8Array): PlainPut | PutRequest {
  const payloadBytes = payloadOf(bytes);
  return payloadBytes < 0 ? decodePutRequest(bytes) : new PlainPut(bytes, payloadBytes);
}

/** Returns the size of key plus value, or -1 if the request has other fields or is not canonically encoded. */
function payloadOf(bytes: Uint8Array): number {
  if (bytes.length < 3 || bytes[0] !== KEY) return -1;
  const key = lengthAt(bytes, 1);
  if (key <= 0) return -1;
  const keyEnd = 1 + sizeNumber(key) + key;
  if (keyEnd === bytes.length) return key;
  if (keyEnd + 2 > bytes.length || bytes[keyEnd] !== VALUE) return -1;
  const value = lengthAt(bytes, keyEnd + 1);
  if (value <= 0 || keyEnd + 1 + sizeNumber(value) + value !== bytes.length) return -1;
  return key + value;
}

/** Reads a minimally encoded varint of up to four bytes. Returns -1 for any other encoding. */
function lengthAt(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 0; i < 4 && at + i < bytes.length; i++) {
    const byte = bytes[at + i]!;
    value |= (byte & 0x7f) << (7 * i);
    if (byte < 0x80) return byte === 0 && i > 0 ? -1 : value;
  }
  return -1;
}
