/** Parses MESSAGE_FIELDS, the generated table that lists the fields of each protobuf message. */
import { assert } from "@quorate/base";
import { MESSAGE_FIELDS } from "@quorate/proto";

export type TableField = {
  readonly number: number;
  /** A scalar type of protobuf, or the name of an enum or of a message. */
  readonly type: string;
  readonly isRepeated: boolean;
  /** The property that holds the field's oneof. */
  readonly oneof: string | undefined;
  /** The name in the .proto file. */
  readonly name: string;
  /** The name in lowerCamelCase, which is both the TypeScript property and protobuf's JSON name. */
  readonly jsonName: string;
  /** The representation in TypeScript, if not the type's default: `number`, `int`, `clampedInt` or `seenBytes`. */
  readonly form: string | undefined;
};

/**
 * Returns the fields of a message, given its name in the .proto files. The table has only the messages that occur in
 * gRPC requests and responses.
 */
export function fieldsOf(message: string): TableField[] {
  const fields = MESSAGE_FIELDS[message];
  assert(fields !== undefined, `${message} is in the table of fields`);
  return fields === ""
    ? []
    : fields.split(", ").map((text, i) => parseField(/^\d/.test(text) ? text : `${i + 1} ${text}`));
}

/** Parses one field in the notation of the table. */
export function parseField(text: string): TableField {
  const [number, marked = "", name = "", form] = text.split(" ");
  const [type = "", oneof] = marked.replace("*", "").split("?");
  const jsonName = name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
  return { number: Number(number), type, isRepeated: marked.endsWith("*"), oneof, name, jsonName, form };
}
