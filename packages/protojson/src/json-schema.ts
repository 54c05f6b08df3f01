/** The JSON schema of the API's messages, built from the generated field table on first use of each message. */
import { assert } from "@quorate/base";
import { ENUM_NAMES, encodeUtf8, METHOD_MESSAGES } from "@quorate/proto";
import { fieldsOf, parseField, type TableField } from "./field-table.ts";

/** How a value is written in JSON and on the wire. */
export type FieldType =
  | { readonly kind: "bool" | "string" | "bytes" | "int64" | "uint64" | "uint32" }
  | { readonly kind: "enum"; readonly names: readonly string[] }
  /** Messages may be recursive, so the type is looked up on demand. */
  | { readonly kind: "message"; readonly type: string };

export type JsonField = {
  readonly number: number;
  readonly type: FieldType;
  readonly isRepeated: boolean;
  /** A member of a oneof, which is written even if it is zero. */
  readonly isOneof: boolean;
  /** The name in the .proto file, and its lowerCamelCase JSON name. */
  readonly name: string;
  readonly jsonName: string;
  /** The bytes that precede the field's value in a JSON response: the quoted .proto name and a colon. */
  readonly label: Uint8Array;
};

export type JsonMessage = {
  /** Keyed by both the .proto name and the JSON name. */
  readonly byName: ReadonlyMap<string, JsonField>;
  readonly byNumber: ReadonlyMap<number, JsonField>;
};

const messages = new Map<string, JsonMessage>();

/** The schema of a message, by its name in the .proto files. */
export function jsonMessage(type: string): JsonMessage {
  const known = messages.get(type);
  if (known !== undefined) return known;
  const message = schemaOf(fieldsOf(type));
  messages.set(type, message);
  return message;
}

/** The schema of `{"result": ...}`, the form of each response in a stream. On the wire the response is field 1. */
export function streamedMessage(path: string): JsonMessage {
  return schemaOf([parseField(`1 ${typesOf(path)[1]} result`)]);
}

function schemaOf(fields: readonly TableField[]): JsonMessage {
  const byName = new Map<string, JsonField>();
  const byNumber = new Map<number, JsonField>();
  for (const { number, type, isRepeated, oneof, name, jsonName } of fields) {
    const field: JsonField = {
      number,
      type: typeOf(type),
      isRepeated,
      isOneof: oneof !== undefined,
      name,
      jsonName,
      label: encodeUtf8(`"${name}":`),
    };
    byName.set(name, field).set(jsonName, field);
    byNumber.set(field.number, field);
  }
  return { byName, byNumber };
}

/** The request and response schemas of a method, by its gRPC path. */
export function messagesOf(path: string): { readonly request: JsonMessage; readonly response: JsonMessage } {
  const [request, response] = typesOf(path);
  return { request: jsonMessage(request), response: jsonMessage(response) };
}

function typesOf(path: string): readonly [request: string, response: string] {
  const pair = METHOD_MESSAGES[path];
  assert(pair !== undefined, `${path} is in the table of methods`);
  return pair;
}

function typeOf(name: string): FieldType {
  switch (name) {
    case "bool":
    case "string":
    case "bytes":
    case "int64":
    case "uint64":
    case "uint32":
      return { kind: name };
    default: {
      const names = ENUM_NAMES[name];
      return names === undefined ? { kind: "message", type: name } : { kind: "enum", names: names.split(" ") };
    }
  }
}
