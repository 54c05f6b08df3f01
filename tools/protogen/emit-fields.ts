/**
 * Generates the field table: the messages of services as data, for converting them to other formats. One line for each
 * message that a method sends.
 */
import type { EnumDecl, Field, MessageDecl, ProtoFile } from "./parse.ts";

/** Spoken by gRPC alone. */
const ONLY_GRPC: readonly string[] = ["grpc.health.v1", "opentelemetry.proto.collector.trace.v1"];

export function emitFields(files: readonly ProtoFile[]): string {
  const rpcs = files
    .filter(({ packageName }) => !ONLY_GRPC.includes(packageName))
    .flatMap(({ packageName, declarations }) =>
      declarations.flatMap((decl) =>
        decl.kind === "service"
          ? decl.rpcs.map((rpc) => ({ ...rpc, path: `/${packageName}.${decl.name}/${rpc.name}` }))
          : [],
      ),
    );
  const used = reachable(
    files,
    rpcs.flatMap(({ request, response }) => [request, response]),
  );
  const messages = used.filter((decl) => decl.kind === "message");
  const enums = used.filter((decl) => decl.kind === "enum");
  return `/**
 * The messages of services as data.
 * Generated from proto/ by \`npm run protogen\`; do not edit.
 */

/** The request and the response of each method. */
export const METHOD_MESSAGES: Readonly<Record<string, readonly [request: string, response: string]>> = {
${rpcs.map(({ path, request, response }) => `  "${path}": ["${request}", "${response}"],`).join("\n")}
};

/** Each message's fields: number, type, name. \`*\` after a type means repeated, \`?\` a member of a oneof. */
export const MESSAGE_FIELDS: Readonly<Record<string, string>> = {
${messages.map((message) => `  ${message.name}: "${describe(message)}",`).join("\n")}
};

/** The names of each enum's values, in the order of their numbers from 0. */
export const ENUM_NAMES: Readonly<Record<string, string>> = {
${enums.map(({ name, values }) => `  ${name}: "${values.map((value) => value.name).join(" ")}",`).join("\n")}
};
`;
}

/** The declarations of these names and of all that their fields hold, in the order of the files. */
function reachable(files: readonly ProtoFile[], roots: readonly string[]): (MessageDecl | EnumDecl)[] {
  const all = files.flatMap(({ declarations }) => declarations.filter((decl) => decl.kind !== "service"));
  const byName = new Map(all.map((decl) => [decl.name, decl]));
  const seen = new Set<string>();
  const visit = (name: string): void => {
    const decl = byName.get(name);
    if (decl === undefined || seen.has(name)) return;
    seen.add(name);
    if (decl.kind === "message") for (const { type } of decl.fields) visit(type);
  };
  for (const name of roots) visit(name);
  return all.filter(({ name }) => seen.has(name));
}

function describe({ name, fields }: MessageDecl): string {
  const oneofs = new Set(fields.flatMap(({ oneof }) => oneof ?? []));
  if (oneofs.size > 1) throw new Error(`message ${name}: the table of fields tells no oneof from another`);
  return fields.map(describeField).join(", ");
}

function describeField({ number, type, protoName, label, oneof }: Field): string {
  if (label === "map") throw new Error(`field ${protoName}: a map has no place in the table of fields`);
  return `${number} ${type}${label === "repeated" ? "*" : oneof === undefined ? "" : "?"} ${protoName}`;
}
