/**
 * The API of each library, from the declarations that the build puts into dist/. TypeScript 7 has no compiler API, so
 * this relies on the layout of its output: each statement starts a line with a keyword, and its other lines do not.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "../tidy/repository.ts";
import { fenced, link, page } from "./markdown.ts";

type Library = { readonly name: string; readonly entry: string; readonly file: string; readonly guide: string };

/** A declaration that several of them have is on the page of the first. */
export const LIBRARIES: readonly Library[] = [
  { name: "quorate/client", entry: "client", file: "client.md", guide: "../guides/client.md" },
  {
    name: "quorate/client/fetch",
    entry: "client-fetch",
    file: "client-fetch.md",
    guide: "../guides/client.md#browsers-and-edge-runtimes",
  },
  { name: "quorate", entry: "index", file: "quorate.md", guide: "../guides/embed.md" },
  { name: "quorate/raft", entry: "raft", file: "raft.md", guide: "../../packages/raft/README.md" },
  { name: "quorate/replicate", entry: "replicate", file: "replicate.md", guide: "../../packages/replicate/README.md" },
];

/** All statements that declare one name: overloads, or a constant and its type. */
type Declaration = { readonly name: string; readonly path: string; readonly texts: string[] };
/** A name that a module imports or exports. `from` is undefined for one of its own, `doc` the comment of an alias. */
type Binding = { readonly name: string; readonly from: string | undefined; readonly doc: string };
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
const SPECIFIER = new RegExp(String.raw`(${COMMENT})?\s*(?:type )?(\w+)(?: as (\w+))?`, "g");

const modules = new Map<string, Module>();

export function libraryPages(): [file: string, text: string][] {
  const pageOf = new Map<Declaration, string>();
  return LIBRARIES.map(({ name, entry, file, guide }) => {
    const path = join(ROOT, `dist/${entry}.d.ts`);
    const exported = exportsOf(path).sort(([a], [b]) => compare(a, b));
    const declarations = exported.map(([as]) => find(path, as)!);
    const own = [...new Set(declarations)].filter((one) => !pageOf.has(one));
    for (const one of own) pageOf.set(one, file);
    const linkTo = (one: Declaration): string => link(one.name, pageOf.get(one) === file ? "" : pageOf.get(one));
    const names = exported.map(([as, { doc }], i) => {
      const note = doc.replace(/^\/\*\*|\*\/$|\n *\*/g, "").trim();
      return as === declarations[i]!.name
        ? linkTo(declarations[i]!)
        : `\`${as}\` (${`${linkTo(declarations[i]!)}. ${note}`.trim()})`;
    });
    const mentioned = [...new Set(own.flatMap(mentionsOf))];
    const unexported = mentioned.filter((one) => !pageOf.has(one)).sort((a, b) => compare(a.name, b.name));
    const text = page(`\`${name}\``, [
      `[The guide](${guide}) has examples. The library exports:`,
      names.join(", "),
      ...own.flatMap((one) => [`## ${one.name}`, fenced("ts", one.texts)]),
      unexported.length === 0 ? "" : "## Not exported\n\nThe declarations above refer to these.",
      fenced(
        "ts",
        unexported.map(({ texts }, i) => (i === 0 ? "" : "\n") + texts.join("\n")),
      ),
    ]);
    return [file, text];
  });
}

/** Ignores case first, and does not depend on the locale. */
function compare(a: string, b: string): number {
  return `${a.toLowerCase()} ${a}` < `${b.toLowerCase()} ${b}` ? -1 : Number(a !== b);
}

function exportsOf(path: string): [string, Binding][] {
  const { exported, stars } = moduleAt(path);
  return [...exported, ...stars.flatMap(exportsOf)];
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
      addBindings(module, path, statement, doc);
      continue;
    }
    const declaration = module.declared.getOrInsertComputed(name, () => ({ name, path, texts: [] }));
    declaration.texts.push(tidied(doc + statement.replace(/^(export )?(declare )?/, "")));
    if (isExported !== undefined) module.exported.set(name, { name, from: undefined, doc: "" });
  }
  return module;
}

function addBindings(module: Module, path: string, statement: string, statementDoc: string): void {
  const [, keyword, list, specifier] = LISTED.exec(statement) ?? [];
  if (keyword === undefined) throw new Error(`${path}: cannot read ${statement}`);
  const from = specifier && join(dirname(path), specifier.replace(/\.js$/, ".d.ts"));
  if (list === undefined) module.stars.push(from!);
  for (const [, doc = statementDoc.trim(), name = "", as = name] of (list ?? "").matchAll(SPECIFIER))
    module[keyword === "import" ? "imported" : "exported"].set(as, { name, from, doc });
}

/** Without private members, and indented by two spaces. */
function tidied(text: string): string {
  return text
    .replace(/^ *(#private|private .*);\n/gm, "")
    .replace(/^( {4})+/gm, (indent) => indent.slice(indent.length / 2))
    .replace(/ +$/gm, "");
}
