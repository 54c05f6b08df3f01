/**
 * The wire format of a response into JSON, while it arrives and a bounded piece at a time: an answer of any length is made at the pace at
 * which its client takes it. It relies on what the codec does: the elements of a repeated field stand together, and zeros are left out.
 */
import { assert, concatBytes, EMPTY_BYTES } from "@quorate/base";
import { encodeUtf8, Reader } from "@quorate/proto";
import { JsonText } from "./json-buffer.ts";
import { Char } from "./json-extent.ts";
import { type FieldType, type JsonField, type JsonMessage, jsonMessage } from "./json-schema.ts";
import { textOf } from "./long-text.ts";

/** A tag and a number, or a length: with so much at hand neither is cut. */
const MAX_HEAD_BYTES = 16;

const LINE_START = '{"result":';
const LINE_END = "}\n";

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

export type JsonForm = {
  /** Of a stream: the JSON stands in a line that says so. */
  readonly isLine?: boolean;
  /** Bytes that are UTF-8 are written as text. */
  readonly hasText?: boolean;
};

/** A message that was begun. */
type Frame = {
  readonly message: JsonMessage;
  /** Where it ends, counted from the beginning of the response. */
  readonly end: number;
  /** The last field that was written. */
  last: JsonField | undefined;
};

type ScalarType = Exclude<FieldType, { readonly kind: "message" }>;

export class JsonResponse {
  readonly #byteLength: number;
  readonly #isLine: boolean;
  readonly #hasText: boolean;
  readonly #text = new JsonText();
  readonly #frames: Frame[] = [];
  #r = new Reader(EMPTY_BYTES);
  /** Octets of the response before those of the reader. */
  #before = 0;

  /** @param byteLength of the whole response. */
  constructor(message: JsonMessage, byteLength: number, { isLine = false, hasText = false }: JsonForm = {}) {
    this.#byteLength = byteLength;
    this.#isLine = isLine;
    this.#hasText = hasText;
    if (isLine) this.#text.word(LINE_START);
    this.#begin(message, byteLength);
  }

  /** All of it was read, and is in what `next` returned. */
  get isWhole(): boolean {
    return this.#frames.length === 0 && this.#text.length === 0;
  }

  /** Octets that arrived and were not read. */
  get unreadBytes(): number {
    return this.#r.bytes.length - this.#r.pos;
  }

  /** More of the response, which must not change any more. */
  push(bytes: Uint8Array): void {
    const { bytes: read, pos } = this.#r;
    this.#before += pos;
    this.#r = new Reader(pos === read.length ? bytes : concatBytes([read.subarray(pos), bytes]));
  }

  /** The next piece, which ends with the value that makes it `maxBytes` long; it is empty where more has to arrive first. */
  next(maxBytes: number): Uint8Array {
    let frame = this.#frames.at(-1);
    while (frame !== undefined && this.#text.length < maxBytes && this.#step(frame)) frame = this.#frames.at(-1);
    return this.#text.take();
  }

  /** Reads one field of the innermost message, or its end. @returns false where more has to arrive first. */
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
    const field = frame.message.byNumber.get(r.tag() >>> 3);
    assert(field !== undefined, "a response has fields of its message only");
    const { type } = field;
    if (type.kind === "message") {
      const length = r.uint32();
      this.#label(frame, field);
      this.#begin(jsonMessage(type.type), this.#before + r.pos + length);
      return true;
    }
    if ((type.kind === "bytes" || type.kind === "string") && !this.#isHere(start)) return false;
    if (type.kind === "bytes" && this.#hasText) this.#textOrBase64(frame, field);
    else {
      this.#label(frame, field);
      this.#scalar(type);
    }
    return true;
  }

  /** Whether the octets behind the tag at `start` are all here; where not, the tag is read again later. */
  #isHere(start: number): boolean {
    const r = this.#r;
    const behindTag = r.pos;
    const length = r.uint32();
    const isHere = length <= this.unreadBytes;
    r.pos = isHere ? behindTag : start;
    return isHere;
  }

  #begin(message: JsonMessage, end: number): void {
    this.#text.character(Char.OpenObject);
    this.#frames.push({ message, end, last: undefined });
  }

  /** Everything between the value before and the next one. */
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

  /** Bytes under their name where they are text, and else in base64 under another one: neither is taken for the other. */
  #textOrBase64(frame: Frame, field: JsonField): void {
    const bytes = this.#r.view();
    const text = textOf(bytes);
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
        return text.string(utf8.decode(r.view()));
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
