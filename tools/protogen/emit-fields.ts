/**
 * Generates the field table: the messages of services as data, for converting them to other formats. One line for each
 * message that a method sends.
 */
import type { EnumDecl, Field, MessageDecl, ProtoFile } from "./parse.ts";

/** Spoken by gRPC alone. */
const ONLY_GRPC: readonly string[] = ["grpc.health.v1", "grpc.reflection.v1", "opentelemetry.proto.collector.trace.v1"];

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

type MethodMessages = Readonly<Record<string, readonly [request: string, response: string]>>;

/** The request and the response of each method. */
export const METHOD_MESSAGES: MethodMessages = /* @__PURE__ */ byPath({
${[...new Set(rpcs.map(({ path }) => serviceOf(path)))].map((service) => tableOf(service, rpcs)).join("\n")}
});

/**
 * The table is by service, has \`*\` for the method's name, and leaves out the usual pair of names. That makes a bundle
 * for browsers smaller.
 */
function byPath(services: Readonly<Record<string, Record<string, string[]>>>): MethodMessages {
  const table: Record<string, readonly [string, string]> = {};
  for (const [service, methods] of Object.entries(services)) {
    for (const [name, [request = "*Request", response = "*Response"]] of Object.entries(methods))
      table[service + name] = [request.replace("*", name), response.replace("*", name)];
  }
  return table;
}

/**
 * Each message's fields in the order of their numbers: number, type, name, and the form in which the value is held if
 * the type does not tell. \`*\` after a type means repeated, \`?name\` a member of that oneof. A number that is
 * the position of its field is left out, which makes a bundle for browsers smaller.
 */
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
  return fields
    .toSorted((a, b) => a.number - b.number)
    .map((field, i) => (field.number === i + 1 ? "" : `${field.number} `) + describeField(field))
    .join(", ");
}

function describeField(field: Field): string {
  const { type, protoName, label, oneof } = field;
  if (label === "map") throw new Error(`field ${protoName}: a map has no place in the table of fields`);
  const mark = label === "repeated" ? "*" : oneof === undefined ? "" : `?${oneof}`;
  return `${type}${mark} ${protoName} ${formOf(field)}`.trimEnd();
}

/** The names are those of shape.ts. */
function formOf({ type, isNumber, saturates, hasPresence }: Field): string {
  if (type === "bytes" && hasPresence) return "seenBytes";
  if (!isNumber) return "";
  if (type === "uint64") return "number";
  return saturates ? "clampedInt" : "int";
}

function serviceOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/") + 1);
}

function tableOf(service: string, rpcs: readonly Readonly<Record<"path" | "request" | "response", string>>[]): string {
  const rows = rpcs
    .filter(({ path }) => serviceOf(path) === service)
    .map(({ path, request, response }) => {
      const name = path.slice(service.length);
      if (request === `${name}Request` && response === `${name}Response`) return `    ${name}: [],`;
      return `    ${name}: ["${request.replace(name, "*")}", "${response.replace(name, "*")}"],`;
    });
  return `  "${service}": {\n${rows.join("\n")}\n  },`;
}
