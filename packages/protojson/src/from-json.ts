/**
 * Converts a JSON message to the wire format, following the proto3 JSON mapping:
 * - A field may have its .proto name or its lowerCamelCase name. Unknown fields are ignored.
 * - A 64-bit integer may be a number or a string.
 * - Bytes are in base64.
 * - An enum value may be a name or a number.
 *
 * The output omits fields with zero values, except in a oneof.
 */
import { type ListCounter, MAX_DEPTH, sizeNumber, sizeString, Writer } from "@quorate/proto";
import { decodeBase64, decodedSize } from "./base64.ts";
import { tooManyOps, unknownEnum } from "./json-error.ts";
import { Char } from "./json-extent.ts";
import { type FieldType, type JsonField, type JsonMessage, jsonMessage } from "./json-schema.ts";
import { JsonTokens } from "./json-tokens.ts";

const VARINT = 0;
const BYTES = 2;
/** An upper bound on the encoded size of a tag plus the varint that follows it. */
const MAX_HEAD_BYTES = 16;
/**
 * A marker in the set of field numbers that a message has used so far. It means that the message's oneof is set. No
 * real field has the number 0. One marker is enough, because no message has two oneofs.
 */
const ONEOF = 0;
const MAX_VARINT_BYTES = 10;

type ScalarType = Exclude<FieldType, { readonly kind: "message" }>;

/**
 * Converts a JSON message to the wire format.
 * @param counter limits the lists of a request.
 * @throws JsonError
 */
export function wireOf(json: Uint8Array, message: JsonMessage, counter?: ListCounter): Uint8Array {
  const encoder = new Encoder(json, counter);
  encoder.message(message);
  return encoder.finish();
}

/** The result of writing a value. "unknown" means that the JSON names an enum value that does not exist. */
type Written = "value" | "zero" | "unknown" | "invalid";

class Encoder {
  readonly #tokens: JsonTokens;
  readonly #counter: ListCounter | undefined;
  #w: Writer;
  #depth = 0;
  /** The length prefixes of nested messages, which `finish` inserts. */
  readonly #lengths: { readonly at: number; length: number }[] = [];
  /** The total encoded size of the prefixes in `#lengths`. */
  #lengthBytes = 0;

  constructor(json: Uint8Array, counter: ListCounter | undefined) {
    this.#counter = counter;
    this.#tokens = new JsonTokens(json);
    // Start with a buffer of the JSON's size, which is nearly always enough for the wire format.
    this.#w = new Writer(new Uint8Array(json.length + MAX_HEAD_BYTES));
  }

  message(message: JsonMessage): void {
    const tokens = this.#tokens;
    if (++this.#depth > MAX_DEPTH) tokens.failAt(tokens.next(), `messages are nested more than ${MAX_DEPTH} deep`);
    tokens.expect(Char.OpenObject);
    if (!tokens.consume(Char.CloseObject)) {
      const seen = new Set<number>();
      do this.#member(message, seen);
      while (tokens.consume(Char.Comma));
      tokens.expect(Char.CloseObject);
    }
    this.#depth--;
  }

  /** Returns the output with the length prefixes inserted. */
  finish(): Uint8Array {
    const { bytes, pos } = this.#w;
    if (this.#lengths.length === 0) return bytes.subarray(0, pos);
    const w = new Writer(new Uint8Array(pos + this.#lengthBytes));
    let from = 0;
    for (const { at, length } of this.#lengths) {
      w.bytes.set(bytes.subarray(from, at), w.pos);
      w.pos += at - from;
      w.number(length);
      from = at;
    }
    w.bytes.set(bytes.subarray(from, pos), w.pos);
    return w.bytes;
  }

  /** Converts one name and value of a JSON object. `seen` has the numbers of earlier fields, to detect duplicates. */
  #member(message: JsonMessage, seen: Set<number>): void {
    const tokens = this.#tokens;
    const start = tokens.next();
    const name = tokens.text() ?? tokens.unexpected();
    const field = message.byName.get(name);
    tokens.expect(Char.Colon);
    if (field === undefined) return tokens.skip(this.#depth);
    if (seen.has(field.number)) tokens.failAt(start, `duplicate field ${JSON.stringify(name)}`);
    seen.add(field.number);
    if (tokens.consumeWord("null")) return;
    if (field.isOneof) {
      if (seen.has(ONEOF)) tokens.failAt(start, `error parsing ${JSON.stringify(name)}, its oneof is already set`);
      seen.add(ONEOF);
    }
    if (field.isRepeated) this.#list(field);
    else this.#value(field, field.isOneof);
  }

  #list(field: JsonField): void {
    const tokens = this.#tokens;
    tokens.expect(Char.OpenArray);
    if (tokens.consume(Char.CloseArray)) return;
    let length = 0;
    do {
      if (this.#counter?.add(++length)) throw tooManyOps();
      this.#value(field, true);
    } while (tokens.consume(Char.Comma));
    tokens.expect(Char.CloseArray);
  }

  /** Converts one value of a field. A zero value is omitted unless `isPresent` is true. */
  #value({ number, type, jsonName }: JsonField, isPresent: boolean): void {
    this.#reserve(MAX_HEAD_BYTES);
    const start = this.#w.pos;
    if (type.kind === "message") {
      this.#w.number(number * 8 + BYTES);
      this.#nested(jsonMessage(type.type));
      return;
    }
    const tokens = this.#tokens;
    const at = tokens.next();
    this.#w.number(number * 8 + (type.kind === "string" || type.kind === "bytes" ? BYTES : VARINT));
    const written = this.#scalar(type);
    if (written === "invalid") {
      tokens.failAt(at, `invalid value for ${type.kind} field ${jsonName}: ${tokens.tokenAt(at)}`);
    }
    if (written === "unknown" && type.kind === "enum") throw unknownEnum(tokens.tokenAt(at), jsonName, type.names);
    if (written === "zero" && !isPresent) this.#w.pos = start;
  }

  #nested(message: JsonMessage): void {
    const missing = { at: this.#w.pos, length: 0 };
    const before = this.#lengthBytes;
    this.#lengths.push(missing);
    this.message(message);
    missing.length = this.#w.pos - missing.at + this.#lengthBytes - before;
    this.#lengthBytes += sizeNumber(missing.length);
  }

  #scalar(type: ScalarType): Written {
    switch (type.kind) {
      case "bool":
        return this.#bool();
      case "string":
        return this.#string();
      case "bytes":
        return this.#base64();
      case "enum":
        return this.#enum(type.names);
      case "int64":
        return this.#integer(-(2n ** 63n), 2n ** 63n - 1n);
      case "uint64":
        return this.#integer(0n, 2n ** 64n - 1n);
      case "uint32":
        return this.#integer(0n, 2n ** 32n - 1n);
    }
  }

  #bool(): Written {
    const isTrue = this.#tokens.consumeWord("true");
    if (!isTrue && !this.#tokens.consumeWord("false")) return "invalid";
    this.#w.bool(isTrue);
    return isTrue ? "value" : "zero";
  }

  #string(): Written {
    const text = this.#tokens.text();
    if (text === undefined) return "invalid";
    this.#reserve(sizeString(text));
    this.#w.string(text);
    return text.length > 0 ? "value" : "zero";
  }

  #base64(): Written {
    const text = this.#tokens.unwrappedBytes();
    const size = text === undefined ? -1 : decodedSize(text);
    if (text === undefined || size < 0) return "invalid";
    this.#reserve(size + MAX_VARINT_BYTES);
    const w = this.#w;
    w.number(size);
    if (!decodeBase64(text, w.bytes.subarray(w.pos, w.pos + size))) return "invalid";
    w.pos += size;
    return size > 0 ? "value" : "zero";
  }

  /** Converts an enum that is given by name or by number. As in proto3, unknown numbers are accepted. */
  #enum(names: readonly string[]): Written {
    const name = this.#tokens.text();
    if (name === undefined) return this.#integer(-(2n ** 31n), 2n ** 31n - 1n);
    const value = names.indexOf(name);
    if (value < 0) return "unknown";
    this.#w.number(value);
    return value === 0 ? "zero" : "value";
  }

  #integer(least: bigint, most: bigint): Written {
    const value = this.#tokens.integer();
    if (value === undefined || value < least || value > most) return "invalid";
    this.#w.id(BigInt.asUintN(64, value));
    return value === 0n ? "zero" : "value";
  }

  /** Ensures capacity for `count` more bytes. */
  #reserve(count: number): void {
    const { bytes, pos } = this.#w;
    if (pos + count <= bytes.length) return;
    const larger = new Uint8Array(Math.max(pos + count, bytes.length * 2));
    larger.set(bytes.subarray(0, pos));
    this.#w = new Writer(larger, pos);
  }
}
