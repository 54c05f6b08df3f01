/**
 * The rules that no general linter knows: layers, the `node-` prefix, file and comment length, banned words, seeds,
 * file headers, dead files. Each rule takes files and returns findings; nothing here reads the disk.
 */

import { posix } from "node:path";
import { dirname, join } from "node:path/posix";
import { MAY_IMPORT, PURE_FOLDER, PURE_PACKAGES, TESTS_MAY_IMPORT } from "./layers.ts";
import { importsOf, lineAt, type SourceFile } from "./source-file.ts";

/** One broken rule: `path:line: what to do`. */
export type Finding = { readonly path: string; readonly line: number; readonly message: string };

const MAX_FILE_LINES = 500;
const MAX_COMMENT_COLUMNS = 120;
const NODE_FILE = /\/node-[^/]+\.ts$/;
const NODE_GLOBAL = /\b(Buffer|NodeJS|process|setImmediate)\b|\.unref\(/;

const MAX_FOLDER_FILES = 40;
/** Raft's folder is flat like etcd's, and the walkthrough names its files. */
const LARGE_FOLDERS = ["packages/raft/src", "packages/dashboard/src/keys"];

/** All rules over all files. */
export function checkFiles(files: readonly SourceFile[]): Finding[] {
  const perFile = files.flatMap((file) => [
    ...checkLayers(file),
    ...checkDataDir(file),
    ...checkHost(file),
    ...checkNodePrefix(file),
    ...checkBanned(file),
    ...checkSeeds(file),
    ...checkRerunNames(file),
    ...checkShape(file),
    ...checkCommentWidth(file),
  ]);
  return [...perFile, ...checkDeadFiles(files), ...checkFolderSizes(files)];
}

function checkFolderSizes(files: readonly SourceFile[]): Finding[] {
  const sources = new Set(files.map(({ path }) => path).filter((path) => !path.endsWith(".test.ts")));
  return [...Map.groupBy(sources, (path) => posix.dirname(path))]
    .filter(([folder, { length }]) => length > MAX_FOLDER_FILES && !LARGE_FOLDERS.includes(folder))
    .map(([path]) => ({
      path,
      line: 1,
      message: `split this folder: it has more than ${MAX_FOLDER_FILES} source files`,
    }));
}

/** The files of a data directory must be readable without the rest of the server. */
function checkDataDir(file: SourceFile): Finding[] {
  const { path } = file;
  if (!path.startsWith("packages/server/src/data-dir/") || isForTests(file)) return [];
  return importsOf(file)
    .filter(({ specifier }) => specifier.startsWith("../"))
    .map(({ line }) => ({ path, line, message: "data-dir must not import the rest of server" }));
}

/** Imports go down the layers, and through a package's index only, or that of its folder `testing` in tests. */
function checkLayers(file: SourceFile): Finding[] {
  const { packageName, path } = file;
  if (packageName === undefined) return [];
  const forTests = isForTests(file) ? ["testkit", "harness", ...(TESTS_MAY_IMPORT[packageName] ?? [])] : [];
  const allowed = [...(MAY_IMPORT[packageName] ?? []), ...forTests];
  const findings: Finding[] = [];
  for (const { specifier, line } of importsOf(file)) {
    const [, name, inner] = /^@quorate\/([^/]+)(\/.*)?$/.exec(specifier) ?? [];
    if (name === undefined) continue;
    if (!allowed.includes(name))
      findings.push({ path, line, message: `${packageName} must not import ${name} (tools/tidy/layers.ts)` });
    const isDouble = inner === "/testing" && isForTests(file);
    if (inner !== undefined && !isDouble)
      findings.push({ path, line, message: `import @quorate/${name}, not a file inside it` });
  }
  return findings;
}

/** A test, or what only tests import. */
function isForTests({ path, isTest }: SourceFile): boolean {
  return isTest || path.includes("/src/testing/");
}

/** Node's modules appear in node-*.ts, in main files and in tests, and never in a pure package. */
function checkHost(file: SourceFile): Finding[] {
  const { packageName, path } = file;
  if (packageName === undefined || file.isTest) return [];
  const isHost = /\/(node-[^/]+|[^/]*main|[^/]*-script)\.ts$/.test(path) && !PURE_PACKAGES.has(packageName);
  return importsOf(file)
    .filter(({ specifier }) => specifier.startsWith("node:") && !isHost)
    .map(({ line }) => ({ path, line, message: "only node-*.ts and main files import node:*" }));
}

/** A `node-` prefix means that the file needs Node; a file without one must not load a file that has one. */
function checkNodePrefix(file: SourceFile): Finding[] {
  const { packageName, path, code } = file;
  if (packageName === undefined || isForTests(file) || /(main|\/index|\/library|\/embed)\.ts$/.test(path)) return [];
  const imports = importsOf(file);
  if (!NODE_FILE.test(path)) {
    return imports
      .filter(({ specifier, isTypeOnly }) => !isTypeOnly && NODE_FILE.test(specifier))
      .map(({ line }) => ({ path, line, message: "a file that loads a node-*.ts file needs the prefix too" }));
  }
  const isPortable = (specifier: string): boolean =>
    specifier.startsWith(".") ? !NODE_FILE.test(specifier) : PURE_PACKAGES.has(specifier.replace("@quorate/", ""));
  if (NODE_GLOBAL.test(code) || !imports.every(({ specifier }) => isPortable(specifier))) return [];
  return [{ path, line: 1, message: "this file does not need Node: drop the prefix node-" }];
}

type Ban = { readonly pattern: RegExp; readonly message: string; readonly applies: (file: SourceFile) => boolean };

const isPure = (file: SourceFile): boolean =>
  !isForTests(file) && (PURE_PACKAGES.has(file.packageName ?? "") || file.path.startsWith(PURE_FOLDER));
const isSource = ({ packageName, isTest }: SourceFile): boolean => !isTest && packageName !== undefined;
const isMain = ({ path }: SourceFile): boolean => path.endsWith("main.ts") || !path.startsWith("packages/");

const BANS: readonly Ban[] = [
  { pattern: /\basync\b|\bawait\b|\bPromise\b/g, message: "pure packages are synchronous", applies: isPure },
  { pattern: /\bDate\b|\bperformance\b/g, message: "pure packages have no clock: count ticks", applies: isPure },
  {
    pattern: /\bset(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/g,
    message: "pure packages have no timers",
    applies: isPure,
  },
  {
    pattern: /\bMath\.random\b/g,
    message: "draw from a seeded Prng",
    applies: (file) => isSource(file) || file.isTest,
  },
  { pattern: /\bMath\.sumPrecise\b/g, message: "the types have it, but Node 26 does not", applies: () => true },
  { pattern: /\bconsole\./g, message: "log through the Logger port", applies: isSource },
  {
    pattern: /\bprocess\.exit\b/g,
    message: "only a main file may exit the process",
    // That file replaces the default action of a signal, for all programs.
    applies: (file) => isSource(file) && !isMain(file) && file.path !== "packages/cli/src/launch/node-termination.ts",
  },
  {
    pattern: /\bBuffer\b/g,
    message: "use Uint8Array outside node-*.ts",
    applies: (file) => isSource(file) && !/\/node-|main\.ts$/.test(file.path),
  },
  { pattern: /\bas any\b|:\s*any\b/g, message: "no any", applies: () => true },
];

function checkBanned(file: SourceFile): Finding[] {
  return BANS.filter(({ applies }) => applies(file)).flatMap(({ pattern, message }) =>
    [...file.code.matchAll(pattern)].map((match) => ({
      path: file.path,
      line: lineAt(file.code, match.index),
      message: `${match[0]}: ${message}`,
    })),
  );
}

/** Without a seed fast-check draws its own, which SEED does not fix. */
function checkSeeds({ path, code }: SourceFile): Finding[] {
  return [...code.matchAll(/\bfc\.(?:assert|check|sample)\(/g)]
    .filter((match) => !/\bseed\b/.test(argumentsAt(code, match.index + match[0].length)))
    .map((match) => ({ path, line: lineAt(code, match.index), message: "give fast-check the seed of withSeed" }));
}

/** A failed random test prints a command with this name, which `npm test` looks for in the file's path. */
function checkRerunNames({ path, text, isTest }: SourceFile): Finding[] {
  const constant = /^const FILE = "([^" ]+)/m.exec(text)?.[1] ?? "";
  return [...text.matchAll(/\b(?:withSeed|withSeedAsync|rerun|fuzz)\(\s*(?:"([^" ]+)|FILE)/g)]
    .filter((match) => isTest && !path.includes(match[1] ?? constant))
    .map((match) => ({ path, line: lineAt(text, match.index), message: "npm test finds this file by another name" }));
}

/** The code from `start`, which follows an opening parenthesis, to the one that closes it. */
function argumentsAt(code: string, start: number): string {
  let end = start;
  for (let depth = 1; depth > 0 && end < code.length; end++) {
    if (code[end] === "(") depth++;
    if (code[end] === ")") depth--;
  }
  return code.slice(start, end);
}

/** Length, header comment, ASCII, dated to-dos. */
function checkShape(file: SourceFile): Finding[] {
  const { path, lines, text } = file;
  const findings: Finding[] = [];
  if (!file.isTest && lines.length > MAX_FILE_LINES + 1) {
    findings.push({ path, line: MAX_FILE_LINES, message: `more than ${MAX_FILE_LINES} lines: split it by subject` });
  }
  if (!file.isTest && !/^(#!.*\n)?\/\*\*/.test(text)) {
    findings.push({ path, line: 1, message: "start with a comment: what the file owns, what it must never do" });
  }
  lines.forEach((content, i) => {
    if (!file.isTest && /[^\x20-\x7e]/.test(content)) findings.push({ path, line: i + 1, message: "not ASCII" });
    if (/\b(TO[D]O|FIX[M]E)\b(?!\(#\d+\))/.test(content))
      findings.push({ path, line: i + 1, message: "name the issue of a to-do" });
  });
  return findings;
}

/** The formatter wraps code, but not comments. */
function checkCommentWidth({ packageName, path, lines }: SourceFile): Finding[] {
  if (packageName === undefined) return [];
  const message = `wrap this comment at ${MAX_COMMENT_COLUMNS} columns`;
  return lines.flatMap((content, i) =>
    content.length > MAX_COMMENT_COLUMNS && /^\s*(\/\/|\/?\*)/.test(content) ? [{ path, line: i + 1, message }] : [],
  );
}

/** A source file that is neither imported nor started is dead. Imports from tests count only for `testing/`. */
function checkDeadFiles(files: readonly SourceFile[]): Finding[] {
  const alive = new Set<string>();
  for (const file of files) {
    for (const { specifier } of importsOf(file)) {
      const path = resolve(file.path, specifier);
      if (specifier.startsWith(".") && (!file.isTest || path.includes("/testing/"))) alive.add(path);
    }
    if (file.isTest) continue;
    // A worker or process is started by its file's name.
    for (const match of file.text.matchAll(/"\.\/([a-z0-9-]+)\.ts"/g))
      alive.add(resolve(file.path, `./${match[1]}.ts`));
  }
  const isEntry = ({ path, isTest }: SourceFile): boolean =>
    isTest || path.endsWith(".d.ts") || /(^|\/)(index|[^/]*main)\.ts$/.test(path);
  return files
    .filter((file) => !isEntry(file) && !alive.has(file.path))
    .map(({ path }) => ({ path, line: 1, message: "nothing imports this file: delete it" }));
}

function resolve(from: string, specifier: string): string {
  return join(dirname(from), specifier);
}
