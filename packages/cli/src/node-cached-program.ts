/**
 * Runs a bundled script with V8's code cache, which saves a fifth of a client command's start. Node's own compile
 * cache is missing in Node 20, and leaves out the functions that are compiled while the program runs. The cache is only
 * an aid: without it, or with one that does not fit, the program is compiled as usual.
 */
import { mkdirSync, readFileSync, renameSync, rmSync, type Stats, statSync, writeFileSync } from "node:fs";
import { basename, dirname, isAbsolute, join } from "node:path";
import { Script } from "node:vm";

/** What the script evaluates to. */
type Program = (directory: string) => void;

const WRITABLE_BY_OTHERS = 0o022;

/** `isTypical`: if this run succeeds, it has compiled what most runs need. */
export function runCached(file: string, isTypical: boolean): void {
  const cache = cachePath(basename(file));
  // V8 compares only the length of the source. npm gives all files the same mtime.
  const { ino, ctimeMs } = statSync(file);
  const stamp = Buffer.from(`${ino} ${ctimeMs}\n`);
  const cachedData = cache === undefined ? undefined : readCache(cache, stamp);
  // The bundler writes ASCII, which is read fastest this way.
  const script = new Script(readFileSync(file, "latin1"), { filename: file, cachedData });
  if (cache !== undefined && isTypical && script.cachedDataRejected !== false)
    process.once("exit", (code) => code === 0 && writeCache(cache, stamp, script));
  (script.runInThisContext() as Program)(dirname(file));
}

function cachePath(name: string): string | undefined {
  const { XDG_CACHE_HOME, HOME } = process.env;
  const base = XDG_CACHE_HOME || join(HOME ?? "", ".cache");
  return isAbsolute(base) ? join(base, "quorate", `${name}-${process.version}-${process.arch}.cache`) : undefined;
}

function readCache(path: string, stamp: Buffer): Buffer | undefined {
  try {
    // The file is code. Under sudo, HOME may be another user's.
    if (!isPrivate(statSync(dirname(path)))) return undefined;
    const bytes = readFileSync(path);
    return stamp.equals(bytes.subarray(0, stamp.length)) ? bytes.subarray(stamp.length) : undefined;
  } catch {
    return undefined;
  }
}

function writeCache(path: string, stamp: Buffer, script: Script): void {
  const temporary = `${path}.${process.pid}`;
  try {
    if (!makePrivateFolder(dirname(path))) return;
    try {
      writeFileSync(temporary, Buffer.concat([stamp, script.createCachedData()]), { mode: 0o600, flush: true });
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { force: true });
    }
  } catch {
    // The file system is read-only or full.
  }
}

/** Creates folders only inside this user's own. */
function makePrivateFolder(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats !== undefined) return isPrivate(stats);
  if (!makePrivateFolder(dirname(path))) return false;
  mkdirSync(path, { mode: 0o700 });
  return true;
}

function isPrivate({ uid, mode }: Stats): boolean {
  return uid === process.geteuid?.() && (mode & WRITABLE_BY_OTHERS) === 0;
}
