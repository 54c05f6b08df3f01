/**
 * The configuration file's tree to the values of flags, by the rules of Go's encoding/json: names in any letter case, null as if the
 * key were not there, no value of another kind. Its keys are the flags' names but for the sections that the table of flags tells;
 * durations are whole nanoseconds. Keys that nothing knows have no effect, as with etcd, but are told.
 */
import { isCredentialFlag, type Parsed, quote } from "@quorate/flags";
import type { FileFault, FileNode, FilePlace, ParseYaml } from "./file-tree.ts";
import type { FlagSpec } from "./flag-spec.ts";
import { FLAGS, FlagValues, parseFlagValue } from "./flags.ts";

/** Something that is written and has no effect. */
export type FileRemark = { readonly what: string; readonly line: number };

export type ConfigFile = { readonly values: FlagValues; readonly remarks: readonly FileRemark[] };

/** Where a key was found, its sections joined by "/", in lower case. */
type Entry = { readonly path: string; readonly node: FileNode };

/** The values of a file's text, or the sentence that says what is wrong. `file` is for the sentence only. */
export function parseConfigFile(text: string, file: string, parseYaml: ParseYaml): Parsed<ConfigFile> {
  const at = ({ line, column }: FilePlace): string => `${file}:${line}:${column}`;
  const tree = parseYaml(text);
  if ("problem" in tree) {
    // The parser repeats what it cannot read.
    const hasPassword = /password["']?\s*:/i.test(text.split(/\r\n?|\n/)[tree.place.line - 1] ?? "");
    const problem = hasPassword ? "check this line, and put the password in single quotes" : tree.problem;
    return { problem: `${at(tree.place)}: this is neither YAML nor JSON: ${problem}` };
  }
  const values = new FlagValues();
  const remarks: FileRemark[] = tree.remarks.map(({ what, place }) => ({ what, line: place.line }));
  const { root } = tree;
  // An empty file is a file that sets nothing.
  if (root === undefined || (root.kind === "value" && root.value === null)) return { value: { values, remarks } };
  if (root.kind !== "section") return { problem: `${at(root.place)}: the file holds no keys` };
  const entries = entriesOf(root, "");
  for (const { spec, path } of KEYS) {
    for (const { node } of entries.filter((entry) => entry.path === path)) {
      const fault = isUnset(node) ? undefined : setValue(values, spec, node);
      if (fault !== undefined) return { problem: `${at(fault.place)}: ${shown(path)} ${fault.problem}` };
    }
  }
  for (const { path, node } of entries) {
    if (KNOWN.has(path)) continue;
    if (SECTIONS.has(path) && !isUnset(node)) return { problem: `${at(node.place)}: ${shown(path)} must be a section` };
    if (!SECTIONS.has(path)) remarks.push({ what: `the unknown key ${shown(path)}`, line: node.place.line });
  }
  return { value: { values, remarks } };
}

/** In the order of the table; etcd 3.5's name of a flag comes last, and counts. */
const KEYS: readonly { readonly spec: FlagSpec; readonly path: string }[] = FLAGS.flatMap((spec) => {
  const paths = spec.fileKey === undefined ? [] : [spec.fileKey];
  if (spec.oldName !== undefined) paths.push(spec.oldName);
  // The file of etcd 3.6 spells it differently from the flag.
  if (spec.name === "snapshot-catchup-entries") paths.push("experimental-snapshot-catch-up-entries");
  return paths.map((path) => ({ spec, path }));
});

const KNOWN: ReadonlySet<string> = new Set(KEYS.map(({ path }) => path));

/** Every beginning of a path that has more than one part. */
const SECTIONS: ReadonlySet<string> = new Set(
  [...KNOWN].flatMap((path) => {
    const parts = path.split("/");
    return parts.slice(1).map((_part, i) => parts.slice(0, i + 1).join("/"));
  }),
);

/** What a section holds; sections that the table knows are opened. Sorted, so that of NAME and name the latter counts, as with etcd. */
function entriesOf(section: FileNode & { readonly kind: "section" }, prefix: string): Entry[] {
  return [...section.entries]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([key, node]) => {
      const path = prefix + key.toLowerCase();
      return node.kind === "section" && SECTIONS.has(path) ? entriesOf(node, `${path}/`) : [{ path, node }];
    });
}

function shown(path: string): string {
  return path.replaceAll("/", ".");
}

/** Null leaves a value as it is, and an empty list is the default again. */
function isUnset(node: FileNode): boolean {
  return node.kind === "value" ? node.value === null : node.kind === "list" && node.items.length === 0;
}

/** Takes a value of the file; what is wrong with it otherwise. Some empty values mean the default here, though not on etcd's command line. */
function setValue(values: FlagValues, spec: FlagSpec, node: FileNode): FileFault | undefined {
  const text = textOf(spec, node);
  // The usual message repeats the value.
  if ("problem" in text && isCredentialFlag(spec.name))
    return { place: node.place, problem: "must be a text in quotes" };
  if ("problem" in text) return text;
  if (text.value === "" && spec.kind === "choice") return undefined;
  if (text.value === "0" && spec.name === "self-signed-cert-validity") return undefined;
  const parsed = parseFlagValue(spec, text.value);
  if ("problem" in parsed) {
    const { place } = node;
    // etcd's sentence for the one choice that it checks in a file.
    if (spec.name !== "initial-cluster-state") return { place, problem: `is wrong: ${parsed.problem}` };
    return { place, problem: `is wrong: unexpected clusterState ${quote(text.value)}` };
  }
  values.set(spec, parsed.value);
  return undefined;
}

type Text = { readonly value: string } | FileFault;

/** The text that the command line would have for a value of the file. */
function textOf(spec: FlagSpec, node: FileNode): Text {
  const value = node.kind === "value" ? node.value : undefined;
  switch (spec.kind) {
    case "bool":
      return typeof value === "boolean" ? { value: `${value}` } : wrongType("true or false", node);
    case "uint":
    case "uint32":
    case "int":
      return isWhole(value) ? { value: `${BigInt(value)}` } : wrongType("a whole number", node);
    case "duration":
      return isWhole(value) ? { value: `${BigInt(value)}ns` } : wrongType("a whole number of nanoseconds", node);
    case "strings":
      return node.kind === "list" ? joined(node.items) : plainText(node, "a list of texts");
    default:
      return plainText(node, "a text");
  }
}

function isWhole(value: unknown): value is number {
  return Number.isInteger(value);
}

function joined(items: readonly FileNode[]): Text {
  const texts: string[] = [];
  for (const item of items) {
    const text = plainText(item, "a text");
    if ("problem" in text) return text;
    texts.push(text.value);
  }
  return { value: texts.join(",") };
}

/** Numbers and words such as on are no texts for etcd either; which text is meant only their author can say. */
function plainText(node: FileNode, wanted: string): Text {
  if (node.kind !== "value") return wrongType(wanted, node);
  if (typeof node.value === "string") return { value: node.value };
  return { place: node.place, problem: `must be ${wanted}, and ${node.text} is none in YAML: write "${node.text}"` };
}

function wrongType(wanted: string, node: FileNode): FileFault {
  const found = node.kind === "value" ? JSON.stringify(node.value) : `a ${node.kind}`;
  return { place: node.place, problem: `must be ${wanted}, not ${found}` };
}
