/** Converts .proto texts to TypeScript texts without file I/O, for protogen-main.ts and the up-to-date test. */
import { emitFile } from "./emit.ts";
import { emitDescriptors } from "./emit-descriptors.ts";
import { emitFields } from "./emit-fields.ts";
import { type ProtoFile, parseProto } from "./parse.ts";

/**
 * @param sources file name (x.proto) to text.
 * @returns file name (x.ts) to text.
 */
export function generate(sources: ReadonlyMap<string, string>): Map<string, string> {
  const files = [...sources].map(([name, text]) => parseProto(name, text));
  refuseDuplicates(files);
  const all = (kind: "enum" | "message"): Set<string> =>
    new Set(files.flatMap((file) => file.declarations.filter((d) => d.kind === kind).map((d) => d.name)));
  const names = { enums: all("enum"), messages: all("message") };
  const out = new Map<string, string>();
  for (const file of files) {
    const origins = new Map<string, string>();
    for (const module of file.imports) {
      const imported = files.find((other) => other.path === `${module}.proto`);
      for (const decl of imported?.declarations ?? []) if (decl.kind !== "service") origins.set(decl.name, module);
    }
    out.set(file.path.replace(/\.proto$/, ".ts"), emitFile(file, names, origins));
  }
  out.set("fields.ts", emitFields(files));
  out.set("descriptors.ts", emitDescriptors(files));
  return out;
}

/** One module exports all names, so each must be unique. */
function refuseDuplicates(files: readonly ProtoFile[]): void {
  const declarations = files.flatMap((file) => file.declarations);
  const names = declarations.map(({ kind, name }) => (kind === "service" ? `${name}Service` : name));
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined) throw new Error(`${repeated} is declared twice`);
}
