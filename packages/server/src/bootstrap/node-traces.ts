/**
 * Looks for clear traces of a member's data in a directory that would start empty. It looks only where a wrong
 * --data-dir or a usual slip of `mv` or `cp` puts them. A folder of any other name may be a backup or another member's.
 */
import { readdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { Traces } from "@quorate/control";
import type { DataDir } from "@quorate/storage";
import { filesOfKnownHistory } from "./node-history-file.ts";

/** The folders of a `member` folder, and the files that show that they are a member's. */
const DATA_FILES = { wal: /^[\da-f]{16}-[\da-f]{16}\.wal$/, snap: /^db$|^[\da-f]{16}-[\da-f]{16}\.snap$/ };

/** @param name the member's name. */
export function findTraces(dir: DataDir, name: string): Traces | undefined {
  const root = resolve(dir.root);
  // --data-dir names the folder `member`, or the contents of that folder were copied without it.
  const bare = dataIn(root);
  if (bare.length > 0) return { paths: bare, meant: basename(root) === "member" ? dirname(root) : undefined };
  // `member` or the whole directory was moved into an existing one of the same name, or --data-dir names the parent.
  for (const child of ["member", basename(root), name, `${name}.etcd`]) {
    const meant = join(root, child);
    const paths = dataIn(join(meant, "member"));
    if (paths.length > 0) return { paths, meant };
  }
  const paths = filesOfKnownHistory(dir);
  return paths.length > 0 ? { paths, isRemnant: true } : undefined;
}

function dataIn(folder: string): string[] {
  return Object.entries(DATA_FILES).flatMap(([name, pattern]) =>
    namesIn(join(folder, name)).some((file) => pattern.test(file)) ? [join(folder, name)] : [],
  );
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    // The folder is missing or another user's, so it is no clear trace.
    return [];
  }
}
