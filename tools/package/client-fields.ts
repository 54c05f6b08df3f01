/** The table of fields for the client's browser bundle: without Quorate's own services, which it never calls. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { emitFields } from "../protogen/emit-fields.ts";
import { parseProto } from "../protogen/parse.ts";

/** Returns TypeScript that stands in for proto's gen/fields.ts. */
export function clientFields(packages: string): string {
  const folder = join(packages, "proto/proto");
  const names = readdirSync(folder).filter((name) => name !== "dashboard.proto" && name !== "load.proto");
  return emitFields(names.map((name) => parseProto(name, readFileSync(join(folder, name), "utf8"))));
}
