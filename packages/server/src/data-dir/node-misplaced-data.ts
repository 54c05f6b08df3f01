/**
 * Looks for traces of a member's data in a directory that would start empty. A wrong --data-dir or a slip of `mv` or
 * `cp` puts the data one level too high or too deep, under any name.
 */
import { readdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { Traces } from "@quorate/control";
import type { DataDir } from "@quorate/storage";
import { filesOfKnownHistory } from "./node-history-file.ts";

/** The folders of a `member` folder, and the files that show that they are a member's. */
const DATA_FILES = { wal: /^[\da-f]{16}-[\da-f]{16}\.wal$/, snap: /^db$|^[\da-f]{16}-[\da-f]{16}\.snap$/ };

/** The folders inside a data directory into which we, or an operator, move its `member` or stage a new one. */
const SET_ASIDE = /^member\.|\.tmp$/;

/** @param name the member's name. */
export function findTraces(dir: DataDir, name: string): Traces | undefined {
  const root = resolve(dir.root);
  const member = join(root, "member");
  // If several members keep their data here, the advice must name this member's own folder.
  const own = ["member", basename(root), name, `${name}.etcd`].map((child) => join(root, child));
  const others = [root, member].flatMap(childrenOf).filter((folder) => !SET_ASIDE.test(basename(folder)));
  const data = aroundRoot(root) ?? firstData([root, ...[...own, ...others].flatMap(withMember)]);
  if (data !== undefined) return data;
  const paths = filesOfKnownHistory(dir);
  return paths.length === 0 ? undefined : { paths, isRemnant: true, movable: paths };
}

/** Finds the data if --data-dir names the folder `member`, or its `wal` or `snap`. */
function aroundRoot(root: string): Traces | undefined {
  const member = Object.hasOwn(DATA_FILES, basename(root)) ? dirname(root) : root;
  const traces = basename(member) === "member" ? firstData([member]) : undefined;
  return traces && { ...traces, movable: [] };
}

/** Describes the first of the folders that has the contents of a `member` folder. */
function firstData(folders: readonly string[]): Traces | undefined {
  for (const folder of folders) {
    const paths = dataIn(folder);
    if (paths.length === 0) continue;
    return basename(folder) === "member"
      ? { paths, meant: dirname(folder), movable: [folder] }
      : { paths, movable: paths };
  }
  return undefined;
}

function withMember(folder: string): string[] {
  return [join(folder, "member"), folder];
}

function childrenOf(folder: string): string[] {
  return namesIn(folder).map((name) => join(folder, name));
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
    // The folder is missing or another user's, so it is no trace.
    return [];
  }
}
