/**
 * Converts a message from the wire format to JSON, in pieces of limited size. A long response can therefore be
 * converted at the pace at which its client reads.
 *
 * The input must keep the elements of a repeated field together, and must omit zero values. Quorate's protobuf encoder
 * does both.
 */

import { assert, concatBytes, decodeUtf8, EMPTY_BYTES } from "@quorate/base";
import { encodeUtf8, Reader, WireType } from "@quorate/proto";
import { lenientUtf8 } from "./decoders.ts";
import { JsonBuffer } from "./json-buffer.ts";
import { Char } from "./json-extent.ts";
import { type FieldType, type JsonField, type JsonMessage, jsonMessage } from "./json-schema.ts";

/** An upper bound on the size of a tag plus the varint after it. With this much input, both can be read. */
const MAX_HEAD_BYTES = 16;

const LINE_START = '{"result":';
const LINE_END = "}\n";

export type JsonForm = {
  /** For streams: wraps the JSON in `{"result":...}` and ends it with a newline. */
  readonly isLine?: boolean;
  /** Writes byte fields as text instead of base64 if they are valid UTF-8. */
  readonly hasText?: boolean;
};

/** A message whose JSON object has been opened and not yet closed. */
type Frame = {
  readonly message: JsonMessage;
  /** The offset at which this message ends, counted from the start of the outermost message. */
  readonly end: number;
  /** The last field that was written. */
  last: JsonField | undefined;
};

type ScalarType = Exclude<FieldType, { readonly kind: "message" }>;

/** Converts a whole message. */
export function jsonOf(wire: Uint8Array, message: JsonMessage): Uint8Array {
  const printer = new JsonPrinter(message, wire.length);
  printer.push(wire);
  return printer.next(Number.POSITIVE_INFINITY);
}

export class JsonPrinter {
  readonly #byteLength: number;
  readonly #isLine: boolean;
  readonly #hasText: boolean;
  readonly #text = new JsonBuffer();
  readonly #frames: Frame[] = [];
  #r = new Reader(EMPTY_BYTES);
  /** Bytes of the message that precede the reader's buffer. */
  #before = 0;

  /** `byteLength` is the length of the whole message in the wire format. */
  constructor(message: JsonMessage, byteLength: number, { isLine = false, hasText = false }: JsonForm = {}) {
    this.#byteLength = byteLength;
    this.#isLine = isLine;
    this.#hasText = hasText;
    if (isLine) this.#text.word(LINE_START);
    this.#begin(message, byteLength);
  }

  /** True once the whole message has been converted and returned by `next`. */
  get isComplete(): boolean {
    return this.#frames.length === 0 && this.#text.length === 0;
  }

  /** Bytes received but not yet converted. */
  get unreadBytes(): number {
    return this.#r.bytes.length - this.#r.pos;
  }

  /** Appends bytes of the message. The caller must not modify them afterwards. */
  push(bytes: Uint8Array): void {
    const { bytes: read, pos } = this.#r;
    this.#before += pos;
    this.#r = new Reader(pos === read.length ? bytes : concatBytes([read.subarray(pos), bytes]));
  }

  /** Returns the next piece of JSON, which may exceed `maxBytes` by one value. It is empty if input is needed. */
  next(maxBytes: number): Uint8Array {
    let frame = this.#frames.at(-1);
    while (frame !== undefined && this.#text.length < maxBytes && this.#step(frame)) frame = this.#frames.at(-1);
    return this.#text.take();
  }

  /** Reads one field of the innermost message, or its end. Returns false if more input is needed. */
  #step(frame: Frame): boolean {
    const r = this.#r;
    const start = r.pos;
    const at = this.#before + start;
    if (at === frame.end) {
      if (frame.last?.isRepeated === true) this.#text.character(Char.CloseArray);
      this.#text.character(Char.CloseObject);
      this.#frames.pop();
      if (this.#isLine && this.#frames.length === 0) this.#text.word(LINE_END);
      return true;
    }
    if (this.unreadBytes < Math.min(MAX_HEAD_BYTES, this.#byteLength - at)) return false;
    const tag = r.tag();
    const field = frame.message.byNumber.get(tag >>> 3);
    assert(field !== undefined, "a message has only the fields of its type");
    const { type } = field;
    if (type.kind === "message") {
      const length = r.uint32();
      this.#label(frame, field);
      this.#begin(jsonMessage(type.type), this.#before + r.pos + length);
      return true;
    }
    const hasLength = (tag & 7) === WireType.Bytes;
    if (hasLength && !this.#hasArrived(start)) return false;
    if (type.kind === "bytes" && this.#hasText) this.#textOrBase64(frame, field);
    else if (hasLength && type.kind !== "bytes" && type.kind !== "string") this.#packed(frame, field, type);
    else {
      this.#label(frame, field);
      this.#scalar(type);
    }
    return true;
  }

  /** Whether the whole value after the tag at `start` has arrived. If not, rewinds to the tag. */
  #hasArrived(start: number): boolean {
    const r = this.#r;
    const afterTag = r.pos;
    const length = r.uint32();
    const hasArrived = length <= this.unreadBytes;
    r.pos = hasArrived ? afterTag : start;
    return hasArrived;
  }

  #begin(message: JsonMessage, end: number): void {
    this.#text.character(Char.OpenObject);
    this.#frames.push({ message, end, last: undefined });
  }

  /** Writes the separators and the name between the previous value and the next. */
  #label(frame: Frame, field: JsonField, label = field.label): void {
    const { last } = frame;
    frame.last = field;
    if (last !== undefined) {
      if (last !== field && last.isRepeated) this.#text.character(Char.CloseArray);
      this.#text.character(Char.Comma);
      if (last === field && last.isRepeated) return;
    }
    this.#text.raw(label);
    if (field.isRepeated) this.#text.character(Char.OpenArray);
  }

  /** Converts a packed repeated field, in which all numbers share one tag. */
  #packed(frame: Frame, field: JsonField, type: ScalarType): void {
    const r = this.#r;
    const length = r.uint32();
    for (const end = r.pos + length; r.pos < end;) {
      this.#label(frame, field);
      this.#scalar(type);
    }
  }

  /**
   * Writes a bytes field as text if it is valid UTF-8. Otherwise it writes base64, and adds `_base64` to the field's
   * name so that a reader cannot mistake the base64 for text.
   */
  #textOrBase64(frame: Frame, field: JsonField): void {
    const bytes = this.#r.view();
    const text = decodeUtf8(bytes);
    this.#label(frame, field, text === undefined ? encodeUtf8(`"${field.name}_base64":`) : field.label);
    if (text === undefined) this.#text.base64(bytes);
    else this.#text.string(text);
  }

  #scalar(type: ScalarType): void {
    const r = this.#r;
    const text = this.#text;
    switch (type.kind) {
      case "bool":
        return text.word(String(r.bool()));
      case "string":
        return text.string(lenientUtf8.decode(r.view()));
      case "bytes":
        return text.base64(r.view());
      case "enum": {
        const value = r.int32();
        return text.word(type.names[value] === undefined ? String(value) : `"${type.names[value]}"`);
      }
      case "int64":
        return text.word(`"${r.signedId()}"`);
      case "uint64":
        return text.word(`"${r.id()}"`);
      case "uint32":
        return text.word(String(r.uint32()));
    }
  }
}
