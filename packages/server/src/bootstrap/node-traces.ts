/**
 * Looks for traces of a member's data in a directory that would start empty. They are clear only where a wrong
 * --data-dir or a usual slip of `mv` or `cp` puts them. A folder of any other name may be a backup or another member's.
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
  // The guides move data to DIR.old-TIME, beside the directory. It gets inside when that is undone while DIR exists.
  const isMovedBack = (folder: string): boolean => basename(folder).startsWith(`${basename(root)}.old-`);
  const [inRoot, inMember] = [childrenOf(root), childrenOf(member)];
  // `member` or the whole directory was moved into an existing one of the same name, or --data-dir names the parent.
  const usual = ["member", basename(root), name, `${name}.etcd`].map((child) => join(root, child));
  const clear =
    aroundRoot(root) ??
    firstData([root]) ??
    firstData([...usual, ...inRoot.filter(isMovedBack)].map((folder) => join(folder, "member"))) ??
    firstData(inMember.filter(isMovedBack).flatMap(withMember));
  if (clear !== undefined) return clear;
  const paths = filesOfKnownHistory(dir);
  if (paths.length > 0) return { paths, isRemnant: true, movable: paths };
  const others = inRoot.filter((folder) => !SET_ASIDE.test(basename(folder)));
  const unclear = firstData([...others, ...inMember].flatMap(withMember));
  return unclear && { ...unclear, mayBeHonest: true };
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
    // The folder is missing or another user's, so it is no clear trace.
    return [];
  }
}
