/**
 * Extracts a call's messages from its DATA frames. Each message begins with a compression flag and a length.
 *
 *     +------------+------------------+----------------+
 *     | flag (1)   | length (4, BE)   | message        |
 *     +------------+------------------+----------------+
 *
 * A message that fits in one frame is returned without copying. A longer message is collected in a buffer. The buffer
 * grows as bytes arrive, so a peer cannot use up memory just by declaring a large length. The size limit is checked
 * before any byte of the message is buffered.
 */
import { assert, freeBytes } from "@quorate/base";
import { GZIP } from "./gzip.ts";
import { readUint32 } from "./http2/frame.ts";
import { MESSAGE_PREFIX_BYTES } from "./http2/sender.ts";
import { type Status, StatusCode } from "./status.ts";

/** The result of `MessageReader.next`. */
export type Next =
  | {
      readonly kind: "message";
      readonly bytes: Uint8Array;
      readonly isCompressed: boolean;
      /** The position after the message. */
      readonly at: number;
    }
  | { readonly kind: "more" }
  | { readonly kind: "error"; readonly status: Status };

const MORE: Next = { kind: "more" };
/** A buffer up to this size may be allocated for a single byte. Only the bytes that arrived count against limits. */
const FIRST_BUFFER_BYTES = 256;
const GROWTH = 4;

export type MessageReaderOptions = {
  /** The size limit of a message. */
  readonly maxMessageBytes: number;
  /** The value of the grpc-encoding header. Undefined and "identity" mean no compression. */
  readonly encoding: string | undefined;
  /** Whether the receiver can inflate gzip messages. */
  readonly acceptsGzip: boolean;
};

export class MessageReader {
  readonly #options: MessageReaderOptions;
  readonly #prefix = new Uint8Array(MESSAGE_PREFIX_BYTES);
  #prefixLength = 0;
  #buffer: Uint8Array | undefined;
  #filled = 0;
  #expected = 0;

  constructor(options: MessageReaderOptions) {
    this.#options = options;
  }

  /** Bytes of an unfinished message that are held. */
  get heldBytes(): number {
    return this.#filled;
  }

  /** True if no message is partly read. */
  get isBetween(): boolean {
    return this.#prefixLength === 0;
  }

  /**
   * Reads only the prefix of the next message, and returns the position after the bytes that it has used. Continue with
   * `next`, or read the message elsewhere and call `skip`.
   */
  readPrefix(bytes: Uint8Array, at: number, end: number): number {
    let from = at;
    while (this.#prefixLength < MESSAGE_PREFIX_BYTES && from < end) this.#prefix[this.#prefixLength++] = bytes[from++]!;
    return from;
  }

  skip(): void {
    this.#prefixLength = 0;
  }

  get hasPrefix(): boolean {
    return this.#prefixLength === MESSAGE_PREFIX_BYTES;
  }

  /** The length of the message, once its prefix is complete, if that is valid and the message is not compressed. */
  get announcedBytes(): number | undefined {
    const isPlain = this.hasPrefix && this.#prefix[0] === 0;
    return isPlain && checkPrefix(this.#prefix, 0, this.#options) === undefined
      ? readUint32(this.#prefix, 1)
      : undefined;
  }

  /** Reads the next message from [at, end) of `bytes`, continuing a partial message from earlier calls. */
  next(bytes: Uint8Array, at: number, end: number): Next {
    let from = at;
    if (this.#buffer === undefined) {
      from = this.readPrefix(bytes, at, end);
      if (!this.hasPrefix) return MORE;
      const status = checkPrefix(this.#prefix, 0, this.#options);
      if (status !== undefined) return { kind: "error", status };
      this.#expected = readUint32(this.#prefix, 1);
      if (end - from >= this.#expected)
        return this.#whole(bytes.subarray(from, from + this.#expected), from + this.#expected);
      if (end === from) return MORE;
      this.#buffer = new Uint8Array(this.#capacityFor(end - from));
    }
    const take = Math.min(this.#expected - this.#filled, end - from);
    this.#fill(bytes.subarray(from, from + take));
    from += take;
    return this.#filled < this.#expected ? MORE : this.#whole(this.#buffer, from);
  }

  #fill(part: Uint8Array): void {
    let buffer = this.#buffer ?? new Uint8Array(0);
    const needed = this.#filled + part.length;
    assert(needed <= this.#expected, "a message is filled up to its length");
    if (needed > buffer.length) {
      const larger = new Uint8Array(this.#capacityFor(needed));
      larger.set(buffer.subarray(0, this.#filled));
      freeBytes(buffer);
      buffer = larger;
      this.#buffer = larger;
    }
    buffer.set(part, this.#filled);
    this.#filled = needed;
  }

  /**
   * Chooses a buffer size by repeatedly dividing the message's length by GROWTH. The bytes that are copied as the
   * buffer grows then add up to less than a third of the message.
   */
  #capacityFor(needed: number): number {
    let capacity = this.#expected;
    while (capacity > FIRST_BUFFER_BYTES && capacity >= GROWTH * needed) capacity = Math.ceil(capacity / GROWTH);
    return capacity;
  }

  #whole(bytes: Uint8Array, at: number): Next {
    this.#buffer = undefined;
    this.#filled = 0;
    this.#prefixLength = 0;
    return { kind: "message", bytes, isCompressed: this.#prefix[0] === 1, at };
  }
}

/** Validates the message prefix at `at`. Returns grpc-go's error, or undefined. */
export function checkPrefix(bytes: Uint8Array, at: number, options: MessageReaderOptions): Status | undefined {
  const flag = bytes[at]!;
  if (flag > 1) return { code: StatusCode.Internal, message: `grpc: received unexpected payload format ${flag}` };
  const length = readUint32(bytes, at + 1);
  const { maxMessageBytes, encoding, acceptsGzip } = options;
  if (length > maxMessageBytes) {
    const message = `grpc: received message larger than max (${length} vs. ${maxMessageBytes})`;
    return { code: StatusCode.ResourceExhausted, message };
  }
  if (flag === 0) return undefined;
  if (encoding === undefined || encoding === "identity")
    return { code: StatusCode.Internal, message: "grpc: compressed flag set with identity or empty encoding" };
  if (encoding === GZIP && acceptsGzip) return undefined;
  return { code: StatusCode.Unimplemented, message: noDecompressor(encoding) };
}

/** grpc-go's message for an unregistered encoding. */
export function noDecompressor(encoding: string): string {
  return `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`;
}
