/**
 * Reads a .proto file into the declarations that the generator needs. Directives that protobuf lacks are in comments:
 * `@zeros`, `@saturate` and `@presence`.
 */
import protobuf from "protobufjs";

export type Syntax = "proto2" | "proto3";

/** A field as declared. */
export type Field = {
  /** `plain` is a field of proto3 without a label: its default is not written. */
  readonly label: "optional" | "required" | "repeated" | "plain" | "map";
  /** For a map, the type of its values; its keys are strings. */
  readonly type: string;
  readonly name: string;
  /** The name in the .proto file. */
  readonly protoName: string;
  readonly number: number;
  /** `[jstype = JS_NUMBER]`: a 64-bit field held as a checked safe number. */
  readonly isNumber: boolean;
  /** `@saturate` on its message: values beyond the safe integers are clamped. */
  readonly saturates: boolean;
  /**
   * `@presence` on the field: bytes that were on the wire and empty read as empty, absent ones as undefined. A message
   * is an optional property.
   */
  readonly hasPresence: boolean;
  /** The oneof that the field belongs to. */
  readonly oneof: string | undefined;
  readonly doc: readonly string[];
};

export type MessageDecl = {
  readonly kind: "message";
  readonly name: string;
  readonly doc: readonly string[];
  /** The words of the `@zeros` directive: which scalars are written although they hold their default. */
  readonly zeros: string;
  readonly fields: readonly Field[];
};

export type EnumDecl = {
  readonly kind: "enum";
  readonly name: string;
  /** The message that it is declared in. */
  readonly parent?: string;
  readonly doc: readonly string[];
  readonly values: readonly { readonly name: string; readonly number: number }[];
};

export type Rpc = {
  readonly name: string;
  readonly request: string;
  readonly response: string;
  readonly isClientStreaming: boolean;
  readonly isServerStreaming: boolean;
  readonly doc: readonly string[];
};

export type ServiceDecl = {
  readonly kind: "service";
  readonly name: string;
  readonly doc: readonly string[];
  readonly rpcs: readonly Rpc[];
};

export type Declaration = MessageDecl | EnumDecl | ServiceDecl;

export type ProtoFile = {
  readonly path: string;
  readonly syntax: Syntax;
  readonly packageName: string;
  readonly doc: readonly string[];
  readonly imports: readonly string[];
  readonly declarations: readonly Declaration[];
};

/** Parses one file. Throws an Error that names the file. */
export function parseProto(path: string, text: string): ProtoFile {
  try {
    const parsed = protobuf.parse(text, { keepCase: true, alternateCommentMode: true });
    const { package: packageName = "", imports = [], root } = parsed;
    const syntax = /^syntax = "proto3";/m.test(text) ? "proto3" : "proto2";
    const { nestedArray } = root.lookup(packageName) as protobuf.Namespace;
    return {
      ...{ path, syntax, packageName, imports: imports.map((name) => name.replace(/\.proto$/, "")) },
      doc:
        text
          .slice(0, text.search(/^syntax /m))
          .match(/(?<=^\/\/).*/gm)
          ?.map((line) => line.trim()) ?? [],
      declarations: nestedArray.flatMap((declared) => declarationsOf(declared, syntax)),
    };
  } catch (cause) {
    throw new Error(`${path}: ${(cause as Error).message}`, { cause });
  }
}

/** The enums inside a message come before it. */
function declarationsOf(declared: protobuf.ReflectionObject, syntax: Syntax): Declaration[] {
  const { name, parent } = declared;
  const doc = docOf(declared);
  if (declared instanceof protobuf.Service)
    return [{ kind: "service", name, doc, rpcs: declared.methodsArray.map(rpcOf) }];
  if (declared instanceof protobuf.Enum) {
    const values = Object.entries(declared.values).map(([value, number]) => ({ name: value, number }));
    return [{ kind: "enum", name, doc, values, ...(parent instanceof protobuf.Type && { parent: parent.name }) }];
  }
  if (!(declared instanceof protobuf.Type)) throw new Error(`${name} is not a message, an enum or a service`);
  const zeros = /^@zeros(.*)/m.exec(declared.comment ?? "")?.[1]?.trim() ?? "none";
  const fields = declared.fieldsArray.map((field) => fieldOf(field, syntax));
  const enums = declared.nestedArray.flatMap((nested) => declarationsOf(nested, syntax));
  return [...enums, { kind: "message", name, doc, zeros, fields }];
}

function rpcOf(method: protobuf.Method): Rpc {
  const { name, requestType: request, responseType: response, requestStream = false, responseStream = false } = method;
  const streams = { isClientStreaming: requestStream, isServerStreaming: responseStream };
  return { name, request, response, ...streams, doc: docOf(method) };
}

function fieldOf(field: protobuf.Field, syntax: Syntax): Field {
  const { name, id: number, partOf, options = {} } = field;
  const isNumber = options["jstype"] === "JS_NUMBER";
  const hasOtherKeys = field instanceof protobuf.MapField && field.keyType !== "string";
  if (hasOtherKeys || Object.keys(options).length > Number(isNumber)) throw new Error(`field ${name} is not supported`);
  return {
    ...{ name: camelCase(name), protoName: name, number, isNumber, doc: docOf(field) },
    label: labelOf(field, syntax),
    type: field.type.replace(/^.*\./, ""),
    saturates: /^@saturate$/m.test(field.parent?.comment ?? ""),
    hasPresence: /^@presence$/m.test(field.comment ?? ""),
    oneof: partOf === null ? undefined : camelCase(partOf.name),
  };
}

function labelOf(field: protobuf.Field, syntax: Syntax): Field["label"] {
  if (field.map) return "map";
  if (field.repeated) return "repeated";
  if (syntax === "proto3") return "plain";
  return field.toJSON().rule === "required" ? "required" : "optional";
}

/** The lines of the comment before a declaration, without the directives. */
function docOf({ comment }: protobuf.ReflectionObject): string[] {
  return comment?.split("\n").filter((line) => !line.startsWith("@")) ?? [];
}

/** `conf_state` as `confState`; names that are camel case already stay. */
export function camelCase(name: string): string {
  return name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
}
