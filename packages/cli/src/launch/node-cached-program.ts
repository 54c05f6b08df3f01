/**
 * Runs a bundled script with V8's code cache, and decides when to save the cache. Node has a compile cache of its own,
 * but that cache omits functions that are compiled lazily. Our cache only speeds up the start. If it is missing
 * or V8 rejects it, the script is compiled as usual.
 */

import type { EventEmitter } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { Script } from "node:vm";
import {
  nodeBuildId,
  readCodeCache,
  SHIPPED_CACHE_FOLDER,
  userCacheFolder,
  writeCodeCache,
} from "./node-code-cache.ts";

/** The bundled script evaluates to this function. Its parameters replace `import.meta` and `import()`. */
type Program = (
  meta: { readonly dirname: string; readonly url: string },
  load: (specifier: string) => Promise<unknown>,
) => Promise<void> | undefined;

/**
 * The kind of run decides when the code cache is saved. A member saves the cache when it becomes ready, and a client
 * command saves it on exit.
 *
 * A "typical command" is a command that connects to a cluster. Other commands, such as --help, compile little code, and
 * so may a command that fails. Their cache is marked as incomplete. The next typical command that succeeds replaces it.
 */
export type RunKind = "member" | "typical command" | "other command";

/** The launcher and the server bundle each have a copy of this module, so they communicate by a process event. */
const MEMBER_READY = "quorate:member-ready";

export async function runCached(file: string, kind: RunKind): Promise<void> {
  const source = { text: readFileSync(file), ownerId: statSync(file).uid };
  const build = nodeBuildId();
  const name = `${basename(file, ".script.js")}-${build}.cache`;
  const folder = build === undefined ? undefined : userCacheFolder();
  // Prefer the user's cache to the cache shipped with the release. If both exist, the user's cache was saved because V8
  // rejected the shipped cache, for example under different flags.
  const found =
    (folder === undefined ? undefined : readCodeCache(join(folder, name), source)) ??
    readCodeCache(join(dirname(file), SHIPPED_CACHE_FOLDER, name), source);
  // The bundler writes only ASCII, for which latin1 is the fastest decoding.
  const script = new Script(source.text.toString("latin1"), { filename: file, cachedData: found?.data });
  const used = script.cachedDataRejected === false ? found : undefined;
  if (folder !== undefined && used?.isComplete !== true) {
    whenWorthSaving(kind, folder, (isComplete) => {
      if (!isComplete && used !== undefined) return;
      writeCodeCache(join(folder, name), source, () => ({ isComplete, data: script.createCachedData() }));
    });
  }
  const meta = { dirname: dirname(file), url: pathToFileURL(file).href };
  return (script.runInThisContext() as Program)(meta, load);
}

/** Tells the launcher to save V8's code cache. Call this before changing V8's flags, or the cache will be unusable. */
export function reportMemberReady(dataDir: string): void {
  (process as EventEmitter).emit(MEMBER_READY, dataDir);
}

function whenWorthSaving(kind: RunKind, folder: string, save: (isComplete: boolean) => void): void {
  if (kind !== "member") return void process.once("exit", (code) => save(code === 0 && kind === "typical command"));
  process.once(MEMBER_READY, (dataDir: string) => {
    // A service's home is often its data directory, so the cache folder may be inside it. Save no cache in that case.
    // Operators copy and move the data directory, and sometimes need it to be empty.
    if (!isInside(folder, dataDir)) save(true);
  });
}

/**
 * Returns true if `path` is inside `folder`. `path` need not exist. The test compares inodes instead of names, because
 * either path may contain symbolic links.
 */
function isInside(path: string, folder: string): boolean {
  try {
    const [one, other] = [statSync(path), statSync(folder)];
    if (one.dev === other.dev && one.ino === other.ino) return true;
  } catch {
    // The path is missing or unreadable, so continue with its parent.
  }
  return path !== dirname(path) && isInside(dirname(path), folder);
}

function load(specifier: string): Promise<unknown> {
  return import(specifier);
}
