/**
 * Opens the frame in which kube-apiserver 1.38 and later can store a compressed object. The format is defined in
 * pkg/storage/value/compression/format.go of k8s.io/apiserver.
 *
 * A frame has the signature `\0k8s`, one byte for the algorithm, a little-endian CRC-32C of all other bytes, and
 * then its body.
 */
import { inflate } from "./inflate.ts";
import { readVarint } from "./protobuf.ts";
import { Undecodable } from "./tree.ts";

const ALGORITHM_AT = 4;
const CHECKSUM_AT = 5;
const BODY_AT = 9;
/** The body is the object itself, because compression did not shrink it. */
const STORED = 0;
/** The body is the object's length as a varint, and a raw DEFLATE stream. */
const DEFLATE = 1;
const CASTAGNOLI = 0x82f63b78;

/** Returns the object's bytes. */
export async function openFrame(frame: Uint8Array): Promise<Uint8Array | Undecodable> {
  if (!isIntact(frame)) return new Undecodable("its checksum does not match");
  const algorithm = frame[ALGORITHM_AT];
  if (algorithm === STORED) return frame.subarray(BODY_AT);
  if (algorithm !== DEFLATE) return new Undecodable(`it is compressed with the unknown algorithm ${algorithm}`);
  const cursor = { bytes: frame, at: BODY_AT };
  const length = readVarint(cursor);
  const object = await inflate(frame.subarray(cursor.at), "deflate-raw");
  if (object instanceof Undecodable || BigInt(object.length) === length) return object;
  return new Undecodable("it is damaged or cut short");
}

function isIntact(frame: Uint8Array): boolean {
  if (frame.length < BODY_AT) return false;
  const stored = new DataView(frame.buffer, frame.byteOffset).getUint32(CHECKSUM_AT, true);
  return stored === crc32cOf(frame.subarray(0, CHECKSUM_AT), frame.subarray(BODY_AT));
}

/** The faster `crc32c` of base would become part of the dashboard's first page, whose size is limited. */
function crc32cOf(...parts: readonly Uint8Array[]): number {
  let crc = ~0;
  for (const part of parts) {
    for (const byte of part) {
      crc ^= byte;
      for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (CASTAGNOLI & -(crc & 1));
    }
  }
  return ~crc >>> 0;
}
