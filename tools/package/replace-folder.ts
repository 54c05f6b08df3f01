/** Gives a folder new contents while others run programs from it: what stays the same is not touched, and no file is ever seen in part. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";

/** @param files by path below the folder; whatever else is there goes. */
export function replaceFolder(folder: string, files: ReadonlyMap<string, string | Uint8Array>): void {
  for (const [path, contents] of files) replaceFile(join(folder, path), Buffer.from(contents));
  // The listing has the system's separators, which the given paths need not have.
  const kept = new Set([...files.keys()].map(normalize).flatMap(withParents));
  for (const path of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    if (!kept.has(path)) rmSync(join(folder, path), { recursive: true, force: true });
  }
}

function withParents(path: string): string[] {
  return path === "." ? [] : [path, ...withParents(dirname(path))];
}

function replaceFile(path: string, contents: Buffer): void {
  if (existsSync(path) && readFileSync(path).equals(contents)) return;
  mkdirSync(dirname(path), { recursive: true });
  const fresh = `${path}.${process.pid}.tmp`;
  writeFileSync(fresh, contents);
  renameSync(fresh, path);
}
