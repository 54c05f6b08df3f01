/**
 * Parses YAML into a tree. Like etcd's parser, it departs from YAML 1.2 in these ways:
 * - Unquoted scalars follow YAML 1.1, so `yes` is true.
 * - Merge keys (`<<`) are supported.
 * - If a key appears twice, the last value wins.
 * - If the file has several documents, only the first is read.
 *
 * The YAML library is told to return every scalar as a string, so that these rules see the original text.
 */
import { createRequire } from "node:module";
import type * as Yaml from "yaml";
import type { FileError, FileNode, FilePlace, FileTree } from "./tree.ts";
import { resolveScalar } from "./yaml-scalars.ts";

const MERGE_KEY = "<<";
const TEXT_TAG = "tag:yaml.org,2002:str";
const BYTE_ESCAPE = /(?<!\\)(?:\\\\)*\\x[89a-f]/i;

/**
 * "etcd" imitates etcd's parser, for the configuration file. "rules" is for the limits and the audit policy: it skips
 * empty documents, and lets a map's own keys override merged keys.
 */
type Dialect = "etcd" | "rules";

type Source = { readonly text: string; readonly dialect: Dialect; readonly placeOf: (offset: number) => FilePlace };

export function parseYaml(text: string, dialect: Dialect = "etcd"): FileTree | FileError {
  // Loaded on demand: the parser takes 5% of the start-up time.
  const yaml: typeof Yaml = createRequire(import.meta.url)("yaml");
  const lines = new yaml.LineCounter();
  const placeOf = (offset: number): FilePlace => {
    const { line, col } = lines.linePos(offset);
    return { line, column: col };
  };
  const source = text.replaceAll(/\r\n?/g, "\n");
  const documents = yaml.parseAllDocuments(source, {
    schema: "failsafe",
    stringKeys: true,
    uniqueKeys: false,
    prettyErrors: false,
    lineCounter: lines,
  });
  const [first, ...later] = dialect === "etcd" ? documents : documents.filter(hasContent);
  if (first === undefined) return { root: undefined, laterRoots: [], remarks: [] };
  const [error] = first.errors;
  if (error !== undefined) {
    // The parser reports a no-break space after a key only on a later line, so point at the space itself.
    const noBreak = source.search(/(?<=^[ -]*[\w-]+:)\u00a0/m);
    const place = placeOf(noBreak < 0 ? error.pos[0] : Math.min(noBreak, error.pos[0]));
    return { problem: describeError(error, source.split("\n")[place.line - 1] ?? ""), place };
  }
  const reader = new TreeReader(yaml, { text: source, dialect, placeOf });
  try {
    const root = first.contents === null ? undefined : reader.read(first.contents);
    const more = later.slice(0, 1).map(({ range }) => ({ what: "a second document", place: placeOf(range[0]) }));
    const remarks = [...reader.repeated, ...more];
    return { root, laterRoots: later.flatMap((document) => readIfValid(reader, document)), remarks };
  } catch (fault) {
    if (fault instanceof TreeError) return { problem: fault.message, place: fault.place };
    throw fault;
  }
}

/** Reads a later document. A mistake in it is no error, because etcd never parses it. */
function readIfValid(reader: TreeReader, { contents }: Yaml.Document.Parsed): FileNode[] {
  try {
    return contents === null ? [] : [reader.read(contents)];
  } catch (fault) {
    if (fault instanceof TreeError) return [];
    throw fault;
  }
}

function hasContent({ contents, errors }: Yaml.Document.Parsed): boolean {
  return errors.length > 0 || (contents !== null && contents.range[0] < contents.range[1]);
}

/** Returns the parser's message, or a clearer message for common mistakes that the parser explains badly. */
function describeError({ code, message }: Yaml.YAMLParseError, line: string): string {
  if (code === "BAD_ALIAS") return '* starts an alias; write "*" in quotes for the string';
  if (/\{[{%]/.test(line)) return "the line has a template expression that was not filled in";
  return line.includes("\u00a0") ? "the line has a no-break space where YAML requires a plain one" : message;
}

/** Unwinds the recursion of TreeReader; never leaves this file. */
class TreeError extends Error {
  readonly place: FilePlace;

  constructor(message: string, place: FilePlace) {
    super(message);
    this.place = place;
  }
}

class TreeReader {
  readonly repeated: { readonly what: string; readonly place: FilePlace }[] = [];
  readonly #yaml: typeof Yaml;
  readonly #source: Source;
  /** The nodes read so far, by anchor. An alias shares its node and never copies it. */
  readonly #anchors = new Map<string, FileNode>();

  constructor(yaml: typeof Yaml, source: Source) {
    this.#yaml = yaml;
    this.#source = source;
  }

  read(node: Yaml.ParsedNode): FileNode {
    const place = this.#source.placeOf(node.range[0]);
    if (this.#yaml.isAlias(node)) {
      const found = this.#anchors.get(node.source);
      if (found === undefined) throw new TreeError(`undefined anchor &${node.source}`, place);
      return found;
    }
    const read = this.#readPlain(node, place);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, read);
    return read;
  }

  #readPlain(node: Exclude<Yaml.ParsedNode, Yaml.Alias.Parsed>, place: FilePlace): FileNode {
    if (this.#yaml.isMap(node)) return { kind: "section", place, ...this.#entries(node) };
    if (this.#yaml.isSeq(node)) return { kind: "list", place, items: node.items.map((item) => this.read(item)) };
    const text = String(node.value);
    if (node.type === "QUOTE_DOUBLE" && BYTE_ESCAPE.test(this.#source.text.slice(node.range[0], node.range[1])))
      return { kind: "value", place, text, value: text, hasByteEscape: true };
    const isWord = node.type === "PLAIN" && node.tag !== TEXT_TAG;
    return { kind: "value", place, text, value: isWord ? resolveScalar(text) : text };
  }

  #entries(map: Yaml.YAMLMap.Parsed): { entries: Map<string, FileNode>; replaced: [string, FileNode][] } {
    const entries = new Map<string, FileNode>();
    const written = new Set<string>();
    const all: [string, FileNode][] = [];
    for (const { key: keyNode, value } of map.items) {
      const place = this.#source.placeOf(keyNode.range[0]);
      const key = this.#yaml.isScalar(keyNode) ? String(keyNode.value) : "";
      const found: FileNode = value === null ? { kind: "value", place, text: "", value: null } : this.read(value);
      if (key === MERGE_KEY) {
        // In etcd's parser the later key wins, whether it is written directly or merged in with `<<`.
        for (const [name, merged] of mergedEntries(found)) {
          if (this.#source.dialect === "etcd" || !written.has(name)) entries.set(name, merged);
        }
        continue;
      }
      if (written.has(key)) this.repeated.push({ what: `an earlier value of the duplicate key ${key}`, place });
      written.add(key);
      entries.set(key, found);
      all.push([key, found]);
    }
    return { entries, replaced: all.filter(([key, node]) => entries.get(key) !== node) };
  }
}

/** Returns the entries of a merge key's value: one section, or a list of sections in which earlier sections win. */
function mergedEntries(node: FileNode): [string, FileNode][] {
  if (node.kind === "section") return [...node.entries];
  if (node.kind === "value" || node.items.some(({ kind }) => kind !== "section")) {
    throw new TreeError(`${MERGE_KEY} requires a section or a list of sections`, node.place);
  }
  return node.items.toReversed().flatMap(mergedEntries);
}
