/**
 * The type declarations of a package that stands alone: those that its entries reach, in one folder, where they name each other by their
 * place. As the compiler writes them they name packages of this workspace, which nobody else has.
 */
import { execFile } from "node:child_process";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { promisify } from "node:util";
import { ROOT } from "../tidy/repository.ts";

/** `from "x"`, `import("x")` and `import "x"`. */
const SPECIFIERS = /(\bfrom |\bimport\(|\bimport )"([^"\n]+)"/g;
const WORKSPACE = /^@quorate\/([^/]+)$/;
/** A comment that begins with the tag, and the declaration after it, whose further lines are indented or close it. */
const INTERNAL = /^( *)\/\*\*[\s*]*@internal\b[\s\S]*?\*\/\n\1\S.*\n(?:\1[ }].*\n)*/gm;

/**
 * Runs the compiler, and returns the declarations of the libraries by their paths in `dist/`.
 * @param libraries the module of each, such as `raft/index`.
 */
export async function libraryDeclarations(libraries: Readonly<Record<string, string>>): Promise<[string, string][]> {
  using out = mkdtempDisposableSync(join(tmpdir(), "quorate-types-"));
  const args = ["node_modules/typescript/bin/tsc", "-p", "tsconfig.declarations.json", "--outDir", out.path];
  await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  const types = standaloneDeclarations(
    Object.values(libraries).map((module) => `${module}.d.ts`),
    (path) => readFileSync(join(out.path, path.replace("/", "/src/")), "utf8"),
  );
  return [
    ...entryDeclarations(libraries),
    ...types.entries().map(([path, text]): [string, string] => [`types/${path}`, text]),
  ];
}

/**
 * Texts by path, which begins with the name of the package: `raft/index.d.ts`.
 * @param entries such paths.
 * @param read gives what the compiler wrote; throws where there is nothing.
 */
export function standaloneDeclarations(
  entries: readonly string[],
  read: (path: string) => string,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const waiting = [...entries];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    if (found.has(path)) continue;
    const from = path;
    const text = withoutInternals(read(path)).replace(SPECIFIERS, (whole, keyword: string, specifier: string) => {
      const target = targetOf(from, specifier);
      if (target === undefined) return whole;
      waiting.push(target);
      return `${keyword}"${relativeSpecifier(from, target)}"`;
    });
    found.set(path, text);
  }
  return found;
}

/** The folder `types` is declared CommonJS, which both kinds of module can import, so both see the same classes. */
function entryDeclarations(libraries: Readonly<Record<string, string>>): [path: string, text: string][] {
  const entries = Object.entries(libraries).flatMap(([name, module]) =>
    ["d.ts", "d.cts"].map((extension): [string, string] => [
      `${name}.${extension}`,
      `export * from "./types/${module}.js";\n`,
    ]),
  );
  return [...entries, ["types/package.json", '{ "type": "commonjs" }\n']];
}

/** The compiler's `stripInternal` would hide them from the other packages of the workspace too. */
function withoutInternals(text: string): string {
  return text.replace(INTERNAL, "");
}

/** The declarations that a specifier means; undefined for what others publish. */
function targetOf(from: string, specifier: string): string | undefined {
  const name = WORKSPACE.exec(specifier)?.[1];
  // The index of client also exports its core and transports, whose types need Node's.
  if (name === "client") return "client/library.d.ts";
  // Of storage, a library exports only the errors.
  if (name === "storage") return "storage/errors.d.ts";
  if (name !== undefined) return `${name}/index.d.ts`;
  if (!specifier.startsWith(".")) return undefined;
  return posix.join(posix.dirname(from), specifier.replace(/\.[jt]s$/, ".d.ts"));
}

function relativeSpecifier(from: string, target: string): string {
  const path = posix.relative(posix.dirname(from), target).replace(/\.d\.ts$/, ".js");
  return path.startsWith(".") ? path : `./${path}`;
}
