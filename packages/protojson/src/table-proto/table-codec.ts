/**
 * A single protobuf codec for all requests and responses, driven by the generated table of fields. It produces the same
 * bytes, objects and errors as the generated functions. It is slower but far smaller, so only the browser client uses
 * it.
 */
import { EMPTY_BYTES } from "@quorate/base";
import {
  ENUM_NAMES,
  METHOD_MESSAGES,
  type Method,
  Reader,
  sizeId,
  sizeInt,
  sizeNumber,
  sizeString,
  WireType,
  Writer,
} from "@quorate/proto";
import { fieldsOf, type TableField } from "../field-table.ts";

type Message = Record<string, unknown>;
type Oneof = { readonly kind: string; readonly value: unknown };

/**
 * Encodes and decodes the values of one field type, without their tag. Types are not checked at run time, because the
 * generated field table selects the right coding for each field.
 */
type Coding<T = unknown> = {
  readonly wire: number;
  /** The value of an absent field. */
  readonly zero: T | undefined;
  size(value: T): number;
  write(w: Writer, value: T): void;
  read(r: Reader): T;
};

type Field = TableField & { readonly coding: Coding };

const BYTES: Coding<Uint8Array> = {
  wire: WireType.Bytes,
  zero: EMPTY_BYTES,
  size: ({ length }) => sizeNumber(length) + length,
  write: (w, value) => w.view(value),
  read: (r) => r.view(),
};

/** The codings of scalars. The key is a protobuf type, or a special TypeScript representation (`TableField.form`). */
const SCALARS: Readonly<Record<string, Coding>> = {
  bytes: BYTES,
  seenBytes: { ...BYTES, zero: undefined },
  string: { ...scalar("", sizeString, "string", "string"), wire: WireType.Bytes },
  bool: scalar(false, () => 1, "bool", "bool"),
  int64: scalar(0n, sizeId, "id", "signedId"),
  uint64: scalar(0n, sizeId, "id", "id"),
  uint32: scalar(0, sizeNumber, "number", "uint32"),
  number: scalar(0, sizeNumber, "number", "number"),
  int: scalar(0, sizeInt, "int", "int"),
  clampedInt: scalar(0, sizeInt, "int", "clampedInt"),
  enum: scalar(0, sizeInt, "int", "int32"),
};

const fieldsByMessage = new Map<string, readonly Field[]>();

/**
 * Builds the methods of an etcd service, equivalent to a generated constant such as `KVService`.
 * @param streams the streaming methods, and the directions in which each streams.
 */
export function tableService<Service>(
  serviceName: string,
  streams: Readonly<Record<string, "responses" | "both">> = {},
): Service {
  const prefix = `/etcdserverpb.${serviceName}/`;
  const service: Record<string, Method<Message, Message>> = {};
  for (const [path, [request, response]] of Object.entries(METHOD_MESSAGES)) {
    if (!path.startsWith(prefix)) continue;
    const name = path.slice(prefix.length);
    service[name.charAt(0).toLowerCase() + name.slice(1)] = {
      path,
      isClientStreaming: streams[name] === "both",
      isServerStreaming: name in streams,
      encodeRequest: (x) => encode(request, x),
      sizeRequest: (x) => sizeMessage(request, x),
      writeRequest: (w, x) => writeMessage(request, w, x),
      decodeRequest: (bytes) => readMessage(request, new Reader(bytes)),
      encodeResponse: (x) => encode(response, x),
      sizeResponse: (x) => sizeMessage(response, x),
      writeResponse: (w, x) => writeMessage(response, w, x),
      decodeResponse: (bytes) => readMessage(response, new Reader(bytes)),
    };
  }
  return service as Service;
}

function encode(type: string, x: Message): Uint8Array {
  const bytes = new Uint8Array(sizeMessage(type, x));
  writeMessage(type, new Writer(bytes), x);
  return bytes;
}

function sizeMessage(type: string, x: Message): number {
  let size = 0;
  forEachValue(type, x, (tag, coding, value) => {
    size += sizeNumber(tag) + coding.size(value);
  });
  return size;
}

function writeMessage(type: string, w: Writer, x: Message): void {
  forEachValue(type, x, (tag, coding, value) => {
    w.number(tag);
    coding.write(w, value);
  });
}

/** Calls `visit` for each value that must be encoded, in the order of the field numbers. */
function forEachValue(type: string, x: Message, visit: (tag: number, coding: Coding, value: unknown) => void): void {
  for (const field of codedFields(type)) {
    const values = presentValues(field, x);
    const isPacked = isPackable(field) && values.length > 0;
    const coding: Coding = isPacked ? packed(field.coding) : field.coding;
    for (const value of isPacked ? [values] : values) visit(field.number * 8 + coding.wire, coding, value);
  }
}

/** Returns the values to encode for a field. A default value is omitted, except in a oneof or a repeated field. */
function presentValues({ jsonName, isRepeated, oneof }: Field, x: Message): readonly unknown[] {
  if (oneof !== undefined) {
    const one = x[oneof] as Oneof | undefined;
    return one?.kind === jsonName ? [one.value] : [];
  }
  const value = x[jsonName];
  if (isRepeated) return value as unknown[];
  return !value || (value as Uint8Array).length === 0 ? [] : [value];
}

function readMessage(type: string, r: Reader): Message {
  const fields = codedFields(type);
  const x: Message = {};
  for (const { jsonName, isRepeated, oneof, coding } of fields)
    x[oneof ?? jsonName] = isRepeated ? [] : oneof === undefined ? coding.zero : undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    const field = fields.find(({ number }) => number === tag >>> 3);
    if (field?.coding.wire === (tag & 7)) store(x, field, field.coding.read(r));
    else if (field !== undefined && isPackable(field) && (tag & 7) === WireType.Bytes) {
      for (const value of packed(field.coding).read(r)) store(x, field, value);
    } else r.skip(tag, field?.number ?? 0);
  }
  return x;
}

function store(x: Message, { jsonName, isRepeated, oneof }: Field, value: unknown): void {
  if (isRepeated) (x[jsonName] as unknown[]).push(value);
  else if (oneof === undefined) x[jsonName] = value;
  else x[oneof] = { kind: jsonName, value };
}

function isPackable({ isRepeated, coding }: Field): boolean {
  return isRepeated && coding.wire === WireType.Varint;
}

/** Returns the fields of a message with their codings. They are built lazily, because messages may be recursive. */
function codedFields(type: string): readonly Field[] {
  let fields = fieldsByMessage.get(type);
  if (fields === undefined) {
    fields = fieldsOf(type).map((field) => ({ ...field, coding: codingOf(field) }));
    fieldsByMessage.set(type, fields);
  }
  return fields;
}

function codingOf({ type, form }: TableField): Coding {
  return (
    SCALARS[type in ENUM_NAMES ? "enum" : (form ?? type)] ??
    withLength<Message>(
      (x) => sizeMessage(type, x),
      (w, x) => writeMessage(type, w, x),
      (r) => readMessage(type, r),
    )
  );
}

/** Returns the coding of a packed repeated field, in which all numbers share one tag. */
function packed(coding: Coding): Coding<unknown[]> {
  return withLength<unknown[]>(
    (values) => values.reduce<number>((size, value) => size + coding.size(value), 0),
    (w, values) => {
      for (const value of values) coding.write(w, value);
    },
    (r) => {
      const values = [];
      while (r.pos < r.end) values.push(coding.read(r));
      return values;
    },
  );
}

/** The coding of a value whose length precedes it. */
function withLength<T>(size: Coding<T>["size"], write: Coding<T>["write"], read: Coding<T>["read"]): Coding<T> {
  return {
    wire: WireType.Bytes,
    zero: undefined,
    size: (value) => {
      const length = size(value);
      return sizeNumber(length) + length;
    },
    write: (w, value) => {
      w.number(size(value));
      write(w, value);
    },
    read: (r) => {
      const outer = r.enter();
      const value = read(r);
      r.leave(outer);
      return value;
    },
  };
}

/** Returns the coding of a scalar. `write` names a method of Writer, and `read` names a method of Reader. */
function scalar(
  zero: unknown,
  size: (value: never) => number,
  write: "string" | "bool" | "id" | "number" | "int",
  read: "string" | "bool" | "id" | "signedId" | "number" | "uint32" | "int" | "clampedInt" | "int32",
): Coding {
  return { wire: WireType.Varint, zero, size, write: (w, value) => w[write](value as never), read: (r) => r[read]() };
}
