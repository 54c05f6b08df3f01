/**
 * Converts a configuration file to flag values. A key has the name of its flag, unless the flag table gives another
 * path.
 *
 * The conversion follows Go's encoding/json. Keys are case-insensitive, null is the same as an absent key, and each
 * value must have the right type. Durations are integers in nanoseconds. Unknown keys are ignored as in etcd, but cause
 * a warning.
 */
import { FlagValues, isCredentialFlag, type Parsed, quote } from "@quorate/flags";
import type { FlagSpec } from "../flag-spec.ts";
import { FLAGS } from "../flags.ts";
import { type RestrictionKey, restrictionKeys } from "./restriction-keys.ts";
import type { FileError, FileNode, FilePlace, ParseYaml } from "./tree.ts";

/** A part of the file that has no effect. */
export type FileRemark = { readonly what: string; readonly line: number };

export type ConfigFile = {
  readonly values: FlagValues;
  readonly remarks: readonly FileRemark[];
  readonly restrictionKeys: readonly RestrictionKey[];
};

/** `path` is the key with its sections, in lower case and joined by "/". */
type Entry = { readonly path: string; readonly node: FileNode };

/** Parses the text of a file. `file` is used only in error messages. */
export function parseConfigFile(text: string, file: string, parseYaml: ParseYaml): Parsed<ConfigFile> {
  const at = ({ line, column }: FilePlace): string => `${file}:${line}:${column}`;
  const tree = parseYaml(text);
  if ("problem" in tree) {
    // The parser's message quotes the input, which may be a password.
    const hasPassword = /password["']?\s*:/i.test(text.split(/\r\n?|\n/)[tree.place.line - 1] ?? "");
    const problem = hasPassword ? "check this line, and put the password in single quotes" : tree.problem;
    return { problem: `${at(tree.place)}: invalid YAML or JSON: ${problem}` };
  }
  const values = new FlagValues(FLAGS);
  const remarks: FileRemark[] = tree.remarks.map(({ what, place }) => ({ what, line: place.line }));
  const { root } = tree;
  // An empty file sets nothing.
  const isEmpty = root === undefined || (root.kind === "value" && root.value === null);
  if (!isEmpty && root.kind !== "section") return { problem: `${at(root.place)}: the file must be a map of keys` };
  const entries = root?.kind === "section" ? entriesOf(root, "") : [];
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
  const used = new Set(entries.filter(({ path }) => KNOWN.has(path)).map(({ node }) => node));
  const keys = [root, ...tree.laterRoots].flatMap((node) => (node === undefined ? [] : restrictionKeys(node, used)));
  return { value: { values, remarks, restrictionKeys: keys } };
}

/** The file's keys in the order of the flag table. A flag's etcd 3.5 name is applied last, so it takes precedence. */
const KEYS: readonly { readonly spec: FlagSpec; readonly path: string }[] = FLAGS.flatMap((spec) => {
  const paths = spec.fileKey === undefined ? [] : [spec.fileKey];
  if (spec.oldName !== undefined) paths.push(spec.oldName);
  // etcd 3.6 spells the key differently from the flag.
  if (spec.name === "snapshot-catchup-entries") paths.push("experimental-snapshot-catch-up-entries");
  // Many files have the flag's name in this section. With etcd they work, because a CA file has the same effect.
  if (spec.name === "peer-client-cert-auth") paths.unshift("peer-transport-security/peer-client-cert-auth");
  return paths.map((path) => ({ spec, path }));
});

const KNOWN: ReadonlySet<string> = new Set(KEYS.map(({ path }) => path));

/** The paths of the sections that contain known keys: "a" and "a/b" for the key "a/b/c". */
const SECTIONS: ReadonlySet<string> = new Set(
  [...KNOWN].flatMap((path) => {
    const parts = path.split("/");
    return parts.slice(1).map((_part, i) => parts.slice(0, i + 1).join("/"));
  }),
);

/** Flattens known sections into a list of entries. The keys are sorted, so that `name` overrides `NAME` as in etcd. */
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

/** Null and an empty list both keep the default. */
function isUnset(node: FileNode): boolean {
  return node.kind === "value" ? node.value === null : node.kind === "list" && node.items.length === 0;
}

/**
 * Sets one flag, or returns the error. In a file, some flags treat an empty string or 0 as "use the default". The
 * command line has no such rule.
 */
function setValue(values: FlagValues, spec: FlagSpec, node: FileNode): FileError | undefined {
  const text = textOf(spec, node);
  // The usual message for a wrong type quotes the value, which here is a credential.
  if ("problem" in text && isCredentialFlag(spec.name))
    return { place: node.place, problem: "must be a string in quotes" };
  if ("problem" in text) return text;
  if (text.value === "" && spec.kind === "choice") return undefined;
  if (text.value === "0" && spec.name === "self-signed-cert-validity") return undefined;
  const parsed = spec.parse(text.value);
  if ("problem" in parsed) {
    const { place } = node;
    // Use etcd's message for an invalid initial-cluster-state. etcd does not validate the other "choice" flags in a
    // file, so it has no message for them.
    if (spec.name !== "initial-cluster-state") return { place, problem: `is invalid: ${parsed.problem}` };
    return { place, problem: `is invalid: unexpected clusterState ${quote(text.value)}` };
  }
  values.set(spec.name, parsed.value);
  return undefined;
}

type Text = { readonly value: string } | FileError;

/** Converts a value of the file to its command-line form. */
function textOf(spec: FlagSpec, node: FileNode): Text {
  const value = node.kind === "value" ? node.value : undefined;
  switch (spec.kind) {
    case "bool":
      return typeof value === "boolean" ? { value: `${value}` } : wrongType("true or false", node);
    case "uint":
    case "uint32":
    case "int":
      return isWhole(value) ? { value: `${BigInt(value)}` } : wrongType("an integer", node);
    case "duration":
      return isWhole(value) ? { value: `${BigInt(value)}ns` } : wrongType("an integer number of nanoseconds", node);
    case "hosts":
    case "strings":
      return node.kind === "list" ? joined(node.items) : plainText(node, "a list of strings");
    default:
      return plainText(node, "a string");
  }
}

function isWhole(value: unknown): value is number {
  return Number.isInteger(value);
}

function joined(items: readonly FileNode[]): Text {
  const texts: string[] = [];
  for (const item of items) {
    const text = plainText(item, "a string");
    if ("problem" in text) return text;
    texts.push(text.value);
  }
  return { value: texts.join(",") };
}

/** Returns a string value. Like etcd, it rejects unquoted numbers and words such as `on`, which YAML converts. */
function plainText(node: FileNode, wanted: string): Text {
  if (node.kind !== "value") return wrongType(wanted, node);
  if (typeof node.value === "string") return { value: node.value };
  return { place: node.place, problem: `must be ${wanted}, so quote it: "${node.text}"` };
}

function wrongType(wanted: string, node: FileNode): FileError {
  const found = node.kind === "value" ? JSON.stringify(node.value) : `a ${node.kind}`;
  return { place: node.place, problem: `must be ${wanted}, not ${found}` };
}
