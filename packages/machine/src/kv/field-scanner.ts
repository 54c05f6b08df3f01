/**
 * Finds protobuf fields without decoding them. The scanner accepts only the canonical encoding, which both our codec
 * and Go's codec produce.
 *
 * If the requested field is not at `pos`, a method returns ABSENT and does not advance `pos`. A caller asks for each
 * known field in order, and then checks that `pos` has reached the end of the message. An unknown, repeated or
 * malformed field stops the scanner early, so that one check rejects all three.
 */
import { EMPTY_BYTES } from "@quorate/base";

export const ABSENT = -1;
/** A varint of this length has 49 bits, so it always fits exactly in a JavaScript number. */
const MAX_NUMBER_BYTES = 7;
/** The length of the longest 64-bit varint. Its last byte carries only one bit. */
const MAX_VARINT_BYTES = 10;

export class FieldScanner {
  bytes: Uint8Array = EMPTY_BYTES;
  pos = 0;

  reset(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.pos = 0;
  }

  /** Reads a varint field. Returns ABSENT if it is missing, extends past `end`, or has a value below `min`. */
  number(tag: number, end: number, min = 1): number {
    const { bytes, pos } = this;
    if (pos + 1 >= end || bytes[pos] !== tag) return ABSENT;
    let last = pos + 1;
    let value = bytes[last]!;
    if (value >= 0x80) {
      last = this.#lastByte(last, Math.min(end, last + MAX_NUMBER_BYTES));
      if (last === ABSENT) return ABSENT;
      value = 0;
      for (let at = last; at > pos; at--) value = value * 0x80 + (bytes[at]! & 0x7f);
    }
    if (value < min) return ABSENT;
    this.pos = last + 1;
    return value;
  }

  /** Reads a bool field. */
  flag(tag: number, end: number): boolean {
    const { bytes, pos } = this;
    if (pos + 1 >= end || bytes[pos] !== tag || bytes[pos + 1] !== 1) return false;
    this.pos = pos + 2;
    return true;
  }

  /** Skips a nonzero 64-bit field, and returns where its varint starts. */
  skipId(tag: number, end: number): number {
    const { bytes, pos } = this;
    if (pos >= end || bytes[pos] !== tag) return ABSENT;
    const last = this.#lastByte(pos + 1, Math.min(end, pos + 1 + MAX_VARINT_BYTES));
    if (last === ABSENT || (last - pos === MAX_VARINT_BYTES && bytes[last]! > 1)) return ABSENT;
    this.pos = last + 1;
    return pos + 1;
  }

  /** Moves `pos` to the content of a nonempty length-delimited field, and returns where that content ends. */
  enter(tag: number, end: number): number {
    const { pos } = this;
    const length = this.number(tag, end);
    if (length !== ABSENT && length <= end - this.pos) return this.pos + length;
    this.pos = pos;
    return ABSENT;
  }

  /** Skips a nonempty length-delimited field, and returns where its content starts. */
  skipBytes(tag: number, end: number): number {
    const fieldEnd = this.enter(tag, end);
    if (fieldEnd === ABSENT) return ABSENT;
    const start = this.pos;
    this.pos = fieldEnd;
    return start;
  }

  /** Returns the position of a varint's last byte. Returns ABSENT if it is truncated or ends in a zero byte. */
  #lastByte(start: number, end: number): number {
    const { bytes } = this;
    let last = start;
    while (last < end && bytes[last]! >= 0x80) last++;
    return last < end && bytes[last] !== 0 ? last : ABSENT;
  }
}
