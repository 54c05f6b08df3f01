/**
 * Reads the protobuf wire format from one byte array. The reader never reads past the end, and it checks a length
 * before it allocates memory for that length. Byte fields are returned as views of the input.
 */
import { bigFromHalves, decodeUtf8, EMPTY_BYTES, safeFromHalves, signedFromHalves } from "@quorate/base";
import { ProtoError } from "./errors.ts";

/** Wire types (protobuf encoding, "message structure"). Groups (3 and 4) are refused. */
export const WireType = { Varint: 0, Fixed64: 1, Bytes: 2, Fixed32: 5 } as const;

/**
 * The limit on the nesting of messages. Each nested transaction takes two levels, and the default of `--max-txn-ops`
 * allows 129 nested transactions. The remaining levels are for the enclosing messages.
 */
export const MAX_DEPTH = 264;

/** The limit on the filters of a watch, and on the URLs of a member. */
const MAX_LIST_LENGTH = 1_000;

const TWO_32 = 2 ** 32;

export class Reader {
  readonly bytes: Uint8Array;
  pos: number;
  /** The end of the message that is being read. `enter` and `leave` adjust it for nested messages. */
  end: number;
  depth = 0;
  /**
   * Caches `bytes.buffer`. It is read only when `view` needs it, because V8 creates the buffer of a small array on
   * first access. Creating that buffer costs more than decoding the message.
   */
  #buffer: ArrayBufferLike | undefined = undefined;
  /** The low and high 32 bits of the last varint. They are signed, so that V8 stores them without allocating. */
  #lo = 0;
  #hi = 0;

  constructor(bytes: Uint8Array, pos = 0, end: number = bytes.length) {
    this.bytes = bytes;
    this.pos = pos;
    this.end = end;
  }

  /** The next field's tag: number * 8 + wire type; 0 at the end of the message. */
  tag(): number {
    if (this.pos >= this.end) return 0;
    const first = this.bytes[this.pos]!;
    if (first < 0x80) {
      this.pos++;
      if (first < 8) throw new ProtoError("BadTag", "field number 0");
      return first;
    }
    this.#varint();
    if (this.#hi !== 0 || this.#lo < 8) throw new ProtoError("BadTag", "field number out of range");
    return this.#lo;
  }

  /**
   * Reads a uint64, such as a Raft index, as a number.
   * @throws ProtoError `UnsafeInteger` if the value is not a safe integer.
   */
  number(): number {
    const first = this.pos < this.end ? this.bytes[this.pos]! : 0x80;
    if (first < 0x80) {
      this.pos++;
      return first;
    }
    this.#varint();
    if (this.#hi === 0 && this.#lo >= 0) return this.#lo;
    const value = safeFromHalves(this.#hi >>> 0, this.#lo >>> 0);
    if (value === undefined) throw new ProtoError("UnsafeInteger", "an integer is larger than 2^53 - 1");
    return value;
  }

  /**
   * Reads an int64, such as a revision, as a number.
   * @throws ProtoError `UnsafeInteger` if the value is not a safe integer.
   */
  int(): number {
    const first = this.pos < this.end ? this.bytes[this.pos]! : 0x80;
    if (first < 0x80) {
      this.pos++;
      return first;
    }
    this.#varint();
    if (this.#hi === 0 && this.#lo >= 0) return this.#lo;
    const value = safeFromHalves(this.#hi, this.#lo >>> 0);
    if (value === undefined) throw new ProtoError("UnsafeInteger", "an integer is beyond 2^53 - 1");
    return value;
  }

  /** Reads an int64 from a client, and clamps it to the safe integers instead of rejecting it. */
  clampedInt(): number {
    const first = this.pos < this.end ? this.bytes[this.pos]! : 0x80;
    if (first < 0x80) {
      this.pos++;
      return first;
    }
    this.#varint();
    const value = this.#hi * TWO_32 + (this.#lo >>> 0);
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));
  }

  /** A signed 32-bit number; higher bits are dropped, as protobuf specifies. */
  int32(): number {
    this.#varint();
    return this.#lo;
  }

  /** Reads a uint64, such as a member ID, as a bigint. */
  id(): bigint {
    this.#varint();
    return bigFromHalves(this.#hi >>> 0, this.#lo >>> 0);
  }

  /** Reads an int64, such as a lease ID, as a bigint. */
  signedId(): bigint {
    this.#varint();
    return signedFromHalves(this.#hi >>> 0, this.#lo >>> 0);
  }

  /** Reads a 64-bit number from eight little-endian bytes. */
  fixed64(): bigint {
    const { bytes, pos } = this;
    this.#advance(8);
    let [low, high] = [0, 0];
    for (let i = 3; i >= 0; i--) {
      low = (low << 8) | bytes[pos + i]!;
      high = (high << 8) | bytes[pos + 4 + i]!;
    }
    return bigFromHalves(high >>> 0, low >>> 0);
  }

  /** A 32-bit unsigned number; higher bits are dropped, as protobuf specifies. */
  uint32(): number {
    this.#varint();
    return this.#lo >>> 0;
  }

  bool(): boolean {
    this.#varint();
    return this.#lo !== 0 || this.#hi !== 0;
  }

  /**
   * Reads a length-delimited field as a view of the input. The view is a plain Uint8Array, even if the input is a
   * subclass such as Buffer.
   */
  view(): Uint8Array {
    const length = this.length();
    if (length === 0) return EMPTY_BYTES;
    const { bytes, pos } = this;
    this.pos = pos + length;
    this.#buffer ??= bytes.buffer;
    // This is a third cheaper than `subarray`, which looks up the buffer and Symbol.species on every call.
    return new Uint8Array(this.#buffer, bytes.byteOffset + pos, length);
  }

  /**
   * Reads a string field.
   * @throws ProtoError `BadUtf8`.
   */
  string(): string {
    const length = this.length();
    if (length === 0) return "";
    const start = this.pos;
    this.pos = start + length;
    const text = decodeUtf8(this.bytes.subarray(start, this.pos));
    if (text === undefined) throw new ProtoError("BadUtf8", "a string is not UTF-8");
    return text;
  }

  /** The length of the next length-delimited field, checked against what is left. */
  length(): number {
    this.#varint();
    const length = this.#lo >>> 0;
    const left = this.end - this.pos;
    if (this.#hi !== 0 || length > left) throw new ProtoError("Truncated", "a field is longer than its message");
    return length;
  }

  /** Enters a nested message. Pass the result to `leave`. */
  enter(): number {
    const length = this.length();
    if (++this.depth > MAX_DEPTH) throw new ProtoError("TooDeep", `messages are nested more than ${MAX_DEPTH} deep`);
    const outer = this.end;
    this.end = this.pos + length;
    return outer;
  }

  leave(outer: number): void {
    this.depth--;
    this.end = outer;
  }

  /** @throws ProtoError `TooLarge` if a list that should be short has grown to this length. */
  bound(length: number): void {
    if (length > MAX_LIST_LENGTH) throw new ProtoError("TooLarge", `a list has more than ${MAX_LIST_LENGTH} items`);
  }

  /**
   * Skips a field whose tag the decoder did not recognize. The decoder knows all field numbers up to `known`. If the
   * tag has one of those numbers, its wire type must be wrong, so this method throws.
   */
  skip(tag: number, known: number): void {
    if (tag >>> 3 <= known) throw new ProtoError("WrongWireType", `field ${tag >>> 3} has wire type ${tag & 7}`);
    switch (tag & 7) {
      case WireType.Varint:
        this.#varint();
        return;
      case WireType.Fixed64:
        this.#advance(8);
        return;
      case WireType.Fixed32:
        this.#advance(4);
        return;
      case WireType.Bytes:
        this.#advance(this.length());
        return;
      default:
        throw new ProtoError("WrongWireType", `wire type ${tag & 7} is not supported`);
    }
  }

  #advance(count: number): void {
    if (count > this.end - this.pos) throw new ProtoError("Truncated", "a message ends inside a field");
    this.pos += count;
  }

  /** Reads up to ten bytes of seven bits each, least significant first. */
  #varint(): void {
    const { bytes, end } = this;
    let pos = this.pos;
    let lo = 0;
    let hi = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (pos >= end) throw new ProtoError("Truncated", "a message ends inside a number");
      const byte = bytes[pos++]!;
      const bits = byte & 0x7f;
      if (shift < 28) lo |= bits << shift;
      else if (shift === 28) {
        lo |= bits << 28;
        hi = bits >>> 4;
      } else hi |= bits << (shift - 32);
      if (byte < 0x80) {
        if (shift === 63 && byte > 1) break;
        this.pos = pos;
        this.#lo = lo;
        this.#hi = hi;
        return;
      }
    }
    throw new ProtoError("Overlong", "a number is longer than 64 bits");
  }
}
