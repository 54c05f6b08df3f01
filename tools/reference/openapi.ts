/** openapi.json: the JSON gateway, from its table of paths and the .proto files, and the other HTTP endpoints. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { JSON_PATHS } from "@quorate/protojson";
import { type EnumDecl, type Field, type MessageDecl, parseProto, type Rpc } from "../protogen/parse.ts";
import { ROOT } from "../tidy/repository.ts";
import { ENDPOINTS, FAILURE, json, type PathItem, ref, SCHEMAS } from "./endpoints.ts";

const PROTOS = join(ROOT, "packages/proto/proto");
const SCALARS: Readonly<Record<string, object>> = {
  bool: { type: "boolean" },
  string: { type: "string" },
  bytes: { type: "string", contentEncoding: "base64" },
  uint32: { type: "integer", minimum: 0 },
  int64: { type: "string", format: "int64" },
  uint64: { type: "string", format: "uint64" },
};
const ABOUT =
  "The endpoints of a member's client URLs; `--listen-metrics-urls` serve those tagged Monitoring, except `/version`. " +
  "`/v3/` is etcd's JSON gateway, and also served as `/v3beta/`. Its responses leave out empty and zero fields. " +
  "Requests may also name fields in camel case, and give 64-bit integers and enums as numbers. " +
  "Unknown fields are ignored, but the name of an enum value must be known, and in upper case. " +
  "Base64 may contain line breaks. " +
  "Generated from the code by `npm run reference`. Do not edit.";

export function openApi(): { readonly paths: Readonly<Record<string, PathItem>> } & Record<string, unknown> {
  const files = readdirSync(PROTOS).map((name) => parseProto(name, readFileSync(join(PROTOS, name), "utf8")));
  const rpcs = new Map<string, Rpc>();
  const types = new Map<string, MessageDecl | EnumDecl>();
  for (const { packageName, declarations } of files) {
    for (const decl of declarations) {
      if (decl.kind !== "service") types.set(decl.name, decl);
      else for (const rpc of decl.rpcs) rpcs.set(`/${packageName}.${decl.name}/${rpc.name}`, rpc);
    }
  }
  const gateway = [...JSON_PATHS].map(([path, method]) => ({ path, method: method.path, rpc: rpcs.get(method.path)! }));
  const used = new Set(gateway.flatMap(({ rpc }) => [rpc.request, rpc.response]));
  for (const name of used) {
    const decl = types.get(name);
    if (decl?.kind === "message") for (const { type } of decl.fields) if (types.has(type)) used.add(type);
  }
  const schemas = [...used].sort().map((name) => [name, schemaOf(types.get(name)!)]);
  const paths = gateway.map(({ path, method, rpc }) => [path, { post: operationOf(path, method, rpc) }]);
  return {
    openapi: "3.1.0",
    info: { title: "Quorate", version: "v3", description: ABOUT },
    servers: [{ url: "http://127.0.0.1:2379" }],
    security: [{}, { token: [] }],
    paths: { ...ENDPOINTS, ...Object.fromEntries(paths) },
    components: {
      securitySchemes: {
        token: { type: "http", scheme: "bearer", description: "With auth enabled, from `/v3/auth/authenticate`." },
        password: { type: "http", scheme: "basic" },
      },
      schemas: { ...SCHEMAS, ...Object.fromEntries(schemas) },
    },
  };
}

function operationOf(path: string, method: string, rpc: Rpc): NonNullable<PathItem["post"]> {
  const [service = "", name] = method.slice(method.lastIndexOf(".") + 1).split("/");
  const line = { type: "object", properties: { result: ref(rpc.response), error: ref("Error") } };
  const success = rpc.isServerStreaming
    ? { description: "A stream with one such object per line. An error ends it.", content: json(line) }
    : { description: "Success.", content: json(ref(rpc.response)) };
  const requests = rpc.isClientStreaming ? "Any number of requests, also as the messages of a WebSocket." : undefined;
  return {
    operationId: path.slice("/v3/".length).replace(/[/-](\w)/g, (_, letter: string) => letter.toUpperCase()),
    tags: [service],
    summary: `${service}.${name}`,
    description: textOf(rpc.doc),
    requestBody: { description: requests, content: json(ref(rpc.request)) },
    responses: { 200: success, default: FAILURE },
  };
}

function schemaOf(decl: MessageDecl | EnumDecl): object {
  const description = textOf(decl.doc);
  if (decl.kind === "enum") return { type: "string", description, enum: decl.values.map(({ name }) => name) };
  const properties = decl.fields.map((field) => [field.protoName, propertyOf(field, decl.fields)]);
  return { type: "object", description, properties: Object.fromEntries(properties) };
}

function propertyOf({ type, label, doc, oneof }: Field, fields: readonly Field[]): object {
  const one = SCALARS[type] ?? ref(type);
  const choices = fields.filter((other) => other.oneof === oneof).map(({ protoName }) => `\`${protoName}\``);
  const description = textOf(oneof === undefined ? doc : [...doc, `At most one of ${choices.join(", ")}.`]);
  return { ...(label === "repeated" ? { type: "array", items: one } : one), description };
}

function textOf(doc: readonly string[]): string | undefined {
  return doc.join(" ") || undefined;
}
