/** The table of fields for the client's browser bundle: without the services that it never calls. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { emitFields } from "../protogen/emit-fields.ts";
import { parseProto } from "../protogen/parse.ts";

/** The client builds its locks and elections from keys and leases. */
const UNUSED = ["dashboard.proto", "load.proto", "warnings.proto", "lockpb.proto", "electionpb.proto"];

/** Returns TypeScript that stands in for proto's gen/fields.ts. */
export function clientFields(packages: string): string {
  const folder = join(packages, "proto/proto");
  const names = readdirSync(folder).filter((name) => !UNUSED.includes(name));
  return emitFields(names.map((name) => parseProto(name, readFileSync(join(folder, name), "utf8"))));
}
