/**
 * Generates what gRPC reflection sends: each file of a served service, and each file that it imports, as an encoded
 * google.protobuf.FileDescriptorProto. The field numbers here are those of descriptor.proto.
 */
import { camelCase, type EnumDecl, type Field, type MessageDecl, type ProtoFile, type ServiceDecl } from "./parse.ts";

/** A member calls this service, and does not serve it. */
const NOT_SERVED = "otlp.proto";
const SCALAR_TYPES: Readonly<Record<string, number>> = {
  int64: 3,
  uint64: 4,
  int32: 5,
  fixed64: 6,
  bool: 8,
  string: 9,
  bytes: 12,
  uint32: 13,
};
const [TYPE_MESSAGE, TYPE_ENUM] = [11, 14];
const LABELS: Readonly<Record<Field["label"], number>> = { plain: 1, optional: 1, required: 2, repeated: 3, map: 3 };

/** A message as its fields. Undefined values are left out. */
type Tree = readonly (readonly [number: number, value: number | string | Tree | undefined])[];
/** The fields `type` and `type_name` for the type of a field. */
type Resolve = (type: string) => { readonly type: number; readonly name: string | undefined };

export function emitDescriptors(files: readonly ProtoFile[]): string {
  const served = files.filter((file) => file.path !== NOT_SERVED && file.declarations.some(isService));
  const wanted = [...new Set(served.flatMap((file) => withImports(file, files)))];
  const rows = [...wanted, ...wanted.filter(({ path }) => path === "reflection.proto").map(asV1alpha)].map((file) => {
    const symbols = file.declarations.filter((decl) => decl.kind !== "enum" || decl.parent === undefined);
    const imports = withImports(file, files).slice(1);
    return `    {
      name: "${file.path}",
      packageName: "${file.packageName}",
      symbols: "${symbols.map(({ name }) => name).join(" ")}",
      imports: ${JSON.stringify(imports.map(({ path }) => path))},
      base64: "${Buffer.from(encode(fileOf(file, resolver([file, ...files])))).toString("base64")}",
    },\n`;
  });
  return `/**
 * The files of the served services, for gRPC reflection.
 * Generated from proto/ by \`npm run protogen\`; do not edit.
 */

export type FileDescriptor = {
  readonly name: string;
  readonly packageName: string;
  /** Its top-level declarations, separated by spaces. */
  readonly symbols: string;
  /** Direct and indirect ones. */
  readonly imports: readonly string[];
  /** The encoded FileDescriptorProto. */
  readonly base64: string;
};

/** A function, so that nothing is compiled or allocated before the first request. */
export function fileDescriptors(): readonly FileDescriptor[] {
  return [
${rows.join("")}  ];
}
`;
}

function isService(decl: ProtoFile["declarations"][number]): decl is ServiceDecl {
  return decl.kind === "service";
}

function asV1alpha(file: ProtoFile): ProtoFile {
  return { ...file, path: "reflection-v1alpha.proto", packageName: "grpc.reflection.v1alpha" };
}

function withImports(file: ProtoFile, files: readonly ProtoFile[]): ProtoFile[] {
  const imported = files.filter(({ path }) => file.imports.includes(path.replace(/\.proto$/, "")));
  return [...new Set([file, ...imported.flatMap((one) => withImports(one, files))])];
}

/** A name means the first declaration that has it. */
function resolver(files: readonly ProtoFile[]): Resolve {
  return (type) => {
    for (const { packageName, declarations } of files) {
      const decl = declarations.find(({ name, kind }) => name === type && kind !== "service");
      if (decl?.kind === "message") return { type: TYPE_MESSAGE, name: `.${packageName}.${type}` };
      if (decl?.kind === "enum")
        return { type: TYPE_ENUM, name: ["", packageName, decl.parent ?? [], type].flat().join(".") };
    }
    const scalar = SCALAR_TYPES[type];
    if (scalar === undefined) throw new Error(`type ${type} has no descriptor`);
    return { type: scalar, name: undefined };
  };
}

function fileOf({ path, packageName, imports, declarations, syntax }: ProtoFile, resolve: Resolve): Tree {
  const enums = declarations.filter((decl) => decl.kind === "enum");
  const enumsOf = (name: string | undefined): Tree[] => enums.filter(({ parent }) => parent === name).map(enumOf);
  const messages = declarations.filter((decl) => decl.kind === "message");
  return [
    [1, path],
    [2, packageName],
    ...repeated(
      3,
      imports.map((name) => `${name}.proto`),
    ),
    ...repeated(
      4,
      messages.map((message) => messageOf(message, enumsOf(message.name), resolve)),
    ),
    ...repeated(5, enumsOf(undefined)),
    ...repeated(
      6,
      declarations.filter(isService).map((service) => serviceOf(service, resolve)),
    ),
    [12, syntax],
  ];
}

function messageOf({ name, fields }: MessageDecl, enums: readonly Tree[], resolve: Resolve): Tree {
  const oneofs = [...new Set(fields.flatMap(({ oneof }) => oneof ?? []))];
  // A map is a repeated message with the fields `key` and `value`.
  const entryName = (map: Field): string => `${map.name[0]!.toUpperCase()}${map.name.slice(1)}Entry`;
  const entryOf = (map: Field): Tree => [
    [1, entryName(map)],
    [2, fieldOf({ protoName: "key", number: 1, label: "plain" }, resolve("string"))],
    [2, fieldOf({ protoName: "value", number: 2, label: "plain" }, resolve(map.type))],
    [7, [[7, 1]]],
  ];
  const typeOf = (field: Field): ReturnType<Resolve> =>
    field.label === "map"
      ? { type: TYPE_MESSAGE, name: `${resolve(name).name}.${entryName(field)}` }
      : resolve(field.type);
  const indexOf = ({ oneof }: Field): number | undefined => (oneof === undefined ? undefined : oneofs.indexOf(oneof));
  return [
    [1, name],
    ...repeated(
      2,
      fields.map((field) => fieldOf(field, typeOf(field), indexOf(field))),
    ),
    ...repeated(3, fields.filter(({ label }) => label === "map").map(entryOf)),
    ...repeated(4, enums),
    ...oneofs.map((oneof): Tree[number] => [8, [[1, oneof.replace(/[A-Z]/g, "_$&").toLowerCase()]]]),
  ];
}

function fieldOf(field: Pick<Field, "protoName" | "number" | "label">, of: ReturnType<Resolve>, oneof?: number): Tree {
  return [
    [1, field.protoName],
    [3, field.number],
    [4, LABELS[field.label]],
    [5, of.type],
    [6, of.name],
    [9, oneof],
    [10, camelCase(field.protoName)],
  ];
}

function enumOf({ name, values }: EnumDecl): Tree {
  return [
    [1, name],
    ...values.map((value): Tree[number] => [
      2,
      [
        [1, value.name],
        [2, value.number],
      ],
    ]),
  ];
}

function serviceOf({ name, rpcs }: ServiceDecl, resolve: Resolve): Tree {
  const methods = rpcs.map(
    (rpc): Tree => [
      [1, rpc.name],
      [2, resolve(rpc.request).name],
      [3, resolve(rpc.response).name],
      [5, rpc.isClientStreaming ? 1 : undefined],
      [6, rpc.isServerStreaming ? 1 : undefined],
    ],
  );
  return [[1, name], ...repeated(2, methods)];
}

function repeated(number: number, values: readonly (string | Tree)[]): Tree {
  return values.map((value) => [number, value]);
}

function encode(tree: Tree): number[] {
  return tree.flatMap(([number, value]) => {
    if (value === undefined) return [];
    if (typeof value === "number") return [...varint(number * 8), ...varint(value)];
    const bytes = typeof value === "string" ? [...Buffer.from(value)] : encode(value);
    return [...varint(number * 8 + 2), ...varint(bytes.length), ...bytes];
  });
}

function varint(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)];
}
