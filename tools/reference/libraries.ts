/**
 * The API of each library, from the declarations that the build puts into dist/. TypeScript 7 has no compiler API, so
 * this relies on the layout of its output: each statement starts a line with a keyword, and its other lines do not.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "../tidy/repository.ts";
import { code, fenced, page } from "./markdown.ts";

type Library = {
  readonly name: string;
  readonly entry: string;
  readonly file: string;
  readonly guide: string;
  /** The declarations that the page prints in full, in order. One may be a type that an export only refers to. */
  readonly main: string;
  /** The exports that get the first sentence of their comment. All remaining exports are only named. */
  readonly brief: string;
};

/** A library with the file of an earlier one is a section of that page, and has only the declarations that differ. */
export const LIBRARIES: readonly Library[] = [
  {
    name: "quorate/client",
    entry: "client",
    file: "client.md",
    guide: "../guides/client.md",
    main: `connect createClient ClientOptions ConnectOptions TlsOptions Client Keyspace Entry CallOptions ReadOptions
      RangeOptions ListOptions PutOptions TtlOption GuardOption DeleteOptions UpdateOptions IncrementOptions
      TransactOptions Transaction compare ComparisonBuilders op OpBuilders JsonValues Watch WatchOptions View
      StatusOption Leases Leased Session SessionOptions Lock LockOptions Election Leadership Registration Queue
      JobOptions WorkOptions Worker Job Auth Users Roles Cluster Maintenance ClientError ClientErrorCode`,
    brief: `KeyRange LeaseRef SrvOptions WatchEvent JobInfo CallEvent ConnectEvent JobEvent RetryEvent SessionLostEvent
      WatchResumeEvent`,
  },
  {
    name: "quorate/client/fetch",
    entry: "client-fetch",
    file: "client.md",
    guide: "../guides/client.md#browsers-and-edge-runtimes",
    main: "ConnectOptions",
    brief: "",
  },
  {
    name: "quorate",
    entry: "index",
    file: "quorate.md",
    guide: "../guides/embed.md",
    main: "startMember StartOptions EmbeddedMember startCluster ClusterOptions EmbeddedCluster EmbedErrorCode",
    brief: "EmbeddedClientOptions MemberEnd MemberRef",
  },
  {
    name: "quorate/raft",
    entry: "raft",
    file: "raft.md",
    guide: "../../packages/raft/README.md",
    main: "Config RawNode Node Ready Storage",
    brief: "startNode restartNode NodeDeps Entry HardState SoftState ConfState Snapshot Message ReadState",
  },
  {
    name: "quorate/replicate",
    entry: "replicate",
    file: "replicate.md",
    guide: "../../packages/replicate/README.md",
    main: `startReplica ReplicaOptions StateMachine QuickRestart HttpTransportOptions Replica ProposeOptions
      ReplicaStatus LeaderTerm restoreReplica RestoreOptions recoverReplica RecoverOptions NewReplica
      SimulationOptions MemoryNetwork ReplicaErrorCode`,
    brief: "fileStorage memoryStorage jsonCodec inspectReplica simulate Rejection ReplicaStorage ReplicaTransport",
  },
];

/** All statements that declare one name: overloads, or a constant and its type. */
type Declaration = { readonly name: string; readonly path: string; readonly texts: string[] };
/** A name that a module imports or exports. `from` is undefined for one of its own. */
type Binding = { readonly name: string; readonly from: string | undefined };
type Module = {
  readonly declared: Map<string, Declaration>;
  readonly imported: Map<string, Binding>;
  readonly exported: Map<string, Binding>;
  /** The paths of `export *`. */
  readonly stars: string[];
};

const COMMENT = String.raw`/\*\*(?:[^*]|\*(?!/))*\*/`;
const KEYWORD = "(?:export|import|declare|type|interface) ";
/** With its comment. It ends before the next statement, and before the comments of that. */
const STATEMENT = new RegExp(`^(${COMMENT}\n)?(${KEYWORD}[^]*?)\n(?=(?:${COMMENT}\n)*(?:${KEYWORD}|(?![^])))`, "gm");
/** An example is for editors. The page links to the guide instead. */
const EXAMPLE = /^ \* @example\n.*?(?= \*\/)/gms;
const DECLARED = /^(export )?(?:declare )?(?:abstract )?(?:class|function|const|type|interface) (\w+)/;
const LISTED = /^(import|export) (?:type )?(?:\{([^}]*)\}|\*)(?: from "(.*)")?;$/;
const SPECIFIER = new RegExp(String.raw`(?:${COMMENT})?\s*(?:type )?(\w+)(?: as (\w+))?`, "g");

const modules = new Map<string, Module>();

export function libraryPages(): [file: string, text: string][] {
  return [...Map.groupBy(LIBRARIES, ({ file }) => file)].map(([file, [first, ...variants]]) => {
    const library = first!;
    const [main, brief] = [select(library, "main"), select(library, "brief")];
    const shown = new Set([...main, ...brief].map(({ name }) => name));
    const others = exportsOf(entryOf(library)).filter((name) => !shown.has(name));
    const text = page(code(library.name), [
      `[The guide](${library.guide}) has examples. The package's \`.d.ts\` files have every declaration in full, ` +
        "with the `readonly` and `| undefined` that this page leaves out of fields.",
      ...main.flatMap((one) => [`## ${one.name}`, blockOf(one)]),
      "## Other exports",
      brief.map((one) => `- ${code(one.name)}: ${summaryOf(one)}`).join("\n"),
      others.sort(compare).map(code).join(", "),
      ...variants.flatMap((variant) => [
        `## ${code(variant.name)}`,
        `[This entry point](${variant.guide}) has the same functions and classes, with these options:`,
        ...select(variant, "main").map(blockOf),
      ]),
    ]);
    return [file, text];
  });
}

function entryOf({ entry }: Library): string {
  return join(ROOT, `dist/${entry}.d.ts`);
}

function select(library: Library, list: "main" | "brief"): Declaration[] {
  const path = entryOf(library);
  const exported = exportsOf(path).map((name) => find(path, name)!);
  const known = [...exported, ...exported.flatMap(mentionsOf)];
  return (library[list].match(/\w+/g) ?? []).map((name) => {
    const declaration = known.find((one) => one.name === name);
    if (declaration === undefined) throw new Error(`${library.name} has no declaration ${name}`);
    return declaration;
  });
}

/** Leaves out `readonly`, and the `| undefined` of optional fields. Comments are written with `//`. */
function blockOf({ texts }: Declaration): string {
  const text = texts
    .join("\n")
    .replace(/^( *)readonly /gm, "$1")
    .replace(/^( *\w+\?: )\((\(.*)\) \| undefined;$/gm, "$1$2;")
    .replace(/^( *(?:\w+\?: .*|\})) \| undefined;$/gm, "$1;")
    .replace(/^( *)\/\*\* (.*) \*\/$/gm, "$1// $2")
    .replace(/^ *(?:\/\*\*|\*\/)\n/gm, "")
    .replace(/^( *) \*(?= |$)/gm, "$1//");
  return fenced("ts", [text]);
}

/** Returns the first sentence of the declaration's comment. */
function summaryOf({ name, texts }: Declaration): string {
  const sentence = /^\/\*\* (.*?\.)\s/.exec(texts[0]!.replace(/\n \*(?= )/g, ""))?.[1];
  if (sentence === undefined) throw new Error(`${name} has no comment`);
  return sentence;
}

/** Ignores case first, and does not depend on the locale. */
function compare(a: string, b: string): number {
  return `${a.toLowerCase()} ${a}` < `${b.toLowerCase()} ${b}` ? -1 : Number(a !== b);
}

function exportsOf(path: string): string[] {
  const { exported, stars } = moduleAt(path);
  return [...exported.keys(), ...stars.flatMap(exportsOf)];
}

/** The declaration that a module exports under this name. */
function find(path: string, name: string): Declaration | undefined {
  const { exported, stars } = moduleAt(path);
  const binding = exported.get(name);
  if (binding === undefined) return stars.map((star) => find(star, name)).find(Boolean);
  return binding.from === undefined ? inScope(path, binding.name) : find(binding.from, binding.name);
}

function inScope(path: string, name: string): Declaration | undefined {
  const { declared, imported } = moduleAt(path);
  const binding = imported.get(name);
  return binding?.from === undefined ? declared.get(name) : find(binding.from, binding.name);
}

/** The types that a declaration names. A word before a colon or a parenthesis is the name of a member. */
function mentionsOf({ path, texts }: Declaration): Declaration[] {
  const words = texts
    .join("\n")
    .replace(/\/\*\*[\s\S]*?\*\/|".*?"/g, "")
    .match(/\b(?:[A-Z]|(?<=typeof )\w)\w*\b(?!\??[:(])/g);
  return (words ?? []).flatMap((word) => inScope(path, word) ?? []);
}

function moduleAt(path: string): Module {
  const known = modules.get(path);
  if (known !== undefined) return known;
  const module: Module = { declared: new Map(), imported: new Map(), exported: new Map(), stars: [] };
  modules.set(path, module);
  for (const [, doc = "", statement = ""] of readFileSync(path, "utf8").replace(EXAMPLE, "").matchAll(STATEMENT)) {
    const [, isExported, name] = DECLARED.exec(statement) ?? [];
    if (name === undefined) {
      addBindings(module, path, statement);
      continue;
    }
    const declaration = module.declared.getOrInsertComputed(name, () => ({ name, path, texts: [] }));
    declaration.texts.push(tidied(doc + statement.replace(/^(export )?(declare )?/, "")));
    if (isExported !== undefined) module.exported.set(name, { name, from: undefined });
  }
  return module;
}

function addBindings(module: Module, path: string, statement: string): void {
  const [, keyword, list, specifier] = LISTED.exec(statement) ?? [];
  if (keyword === undefined) throw new Error(`${path}: cannot read ${statement}`);
  const from = specifier && join(dirname(path), specifier.replace(/\.js$/, ".d.ts"));
  if (list === undefined) module.stars.push(from!);
  for (const [, name = "", as = name] of (list ?? "").matchAll(SPECIFIER))
    module[keyword === "import" ? "imported" : "exported"].set(as, { name, from });
}

/** Without private and protected members, and indented by two spaces. */
function tidied(text: string): string {
  return text
    .replace(/^ *(#private|(?:private|protected) .*);\n/gm, "")
    .replace(/^( {4})+/gm, (indent) => indent.slice(indent.length / 2))
    .replace(/ +$/gm, "");
}
