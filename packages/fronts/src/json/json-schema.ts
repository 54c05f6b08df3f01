/** The messages of the API as JSON has them: the generated table of fields, read once for each message that somebody sends. */
import { assert } from "@quorate/base";
import { ENUM_NAMES, encodeUtf8, MESSAGE_FIELDS, METHOD_MESSAGES } from "@quorate/proto";

/** How a value is written in JSON and on the wire. */
export type FieldType =
  | { readonly kind: "bool" | "string" | "bytes" | "int64" | "uint64" | "uint32" }
  | { readonly kind: "enum"; readonly names: readonly string[] }
  /** Messages may hold themselves: a type is looked up when it is needed. */
  | { readonly kind: "message"; readonly type: string };

export type JsonField = {
  readonly number: number;
  readonly type: FieldType;
  readonly isRepeated: boolean;
  /** A member of a oneof: it is there although it is zero. */
  readonly isChoice: boolean;
  /** As it is in the .proto file, and as protobuf's JSON has it. */
  readonly name: string;
  readonly jsonName: string;
  /** What stands before its value: the name as it is in the .proto file, and a colon. */
  readonly label: Uint8Array;
};

export type JsonMessage = {
  /** By the name of the .proto file, and by the same in lowerCamelCase. */
  readonly byName: ReadonlyMap<string, JsonField>;
  readonly byNumber: ReadonlyMap<number, JsonField>;
};

const messages = new Map<string, JsonMessage>();

/** The message of a name, which is one of the .proto files. */
export function jsonMessage(type: string): JsonMessage {
  const known = messages.get(type);
  if (known !== undefined) return known;
  const fields = MESSAGE_FIELDS[type];
  assert(fields !== undefined, `${type} is in the table of fields`);
  const byName = new Map<string, JsonField>();
  const byNumber = new Map<number, JsonField>();
  for (const line of fields === "" ? [] : fields.split(", ")) {
    const [number = "", kind = "", name = ""] = line.split(" ");
    const jsonName = camelCase(name);
    const field: JsonField = {
      number: Number(number),
      type: typeOf(kind.replace(/[*?]$/, "")),
      isRepeated: kind.endsWith("*"),
      isChoice: kind.endsWith("?"),
      name,
      jsonName,
      label: encodeUtf8(`"${name}":`),
    };
    byName.set(name, field).set(jsonName, field);
    byNumber.set(field.number, field);
  }
  const message = { byName, byNumber };
  messages.set(type, message);
  return message;
}

/** Request and response of a method, by its path on the wire. */
export function messagesOf(path: string): { readonly request: JsonMessage; readonly response: JsonMessage } {
  const pair = METHOD_MESSAGES[path];
  assert(pair !== undefined, `${path} is in the table of methods`);
  return { request: jsonMessage(pair[0]), response: jsonMessage(pair[1]) };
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

/** As protobuf makes a JSON name: an underscore goes, and the letter behind it becomes a capital. */
function camelCase(name: string): string {
  return name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
}
