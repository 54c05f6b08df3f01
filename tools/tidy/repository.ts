/** Reads the files of the repository that people write. Paths are relative to its root, with "/". */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type SourceFile, sourceFile } from "./source-file.ts";

export const ROOT: string = join(import.meta.dirname, "../..");
const SKIPPED = new Set(["node_modules", "dist", ".git", "gen"]);

/** The TypeScript files, by path. */
export function readSources(): Map<string, SourceFile> {
  return new Map([...readTexts(/\.tsx?$/)].map(([path, text]) => [path, sourceFile(path, text)]));
}

/** The text of each file whose path matches. */
export function readTexts(pattern: RegExp): Map<string, string> {
  const paths = [...walk("")].filter((path) => pattern.test(path));
  return new Map(paths.map((path) => [path, readFileSync(join(ROOT, path), "utf8")]));
}

function* walk(folder: string): Generator<string> {
  for (const entry of readdirSync(join(ROOT, folder), { withFileTypes: true })) {
    if (SKIPPED.has(entry.name)) continue;
    const path = folder === "" ? entry.name : `${folder}/${entry.name}`;
    if (entry.isDirectory()) yield* walk(path);
    else yield path;
  }
}
