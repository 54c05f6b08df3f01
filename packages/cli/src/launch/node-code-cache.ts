/**
 * Reads and writes the files of V8's code cache. A cache is executable code, and V8 verifies neither the cache's bytes
 * nor the source text. So each file has checksums of both, and is read only if no untrusted user could have written it.
 * Failures are not reported, because a program without a cache only starts more slowly. The layout is:
 *
 *     CRC-32 of the source | CRC-32 of the rest | one byte for `isComplete` | V8's data
 */
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, isAbsolute, join } from "node:path";

export type CodeCache = {
  readonly data: Buffer;
  /** True if the cache comes from a typical run. Other runs, such as --help, compile only part of the usual code. */
  readonly isComplete: boolean;
};

/** The program that a cache belongs to. */
export type CachedSource = { readonly text: Uint8Array; readonly ownerId: number };

/** Release archives and images ship caches in this folder, next to the bundles. Only `fill-cache` writes to it. */
export const SHIPPED_CACHE_FOLDER = "cache";

const CHECKSUMS_BYTES = 8;
const WRITABLE_BY_OTHERS = 0o022;
const ROOT_ID = 0;

export function userCacheFolder({ XDG_CACHE_HOME, HOME = "" }: NodeJS.ProcessEnv = process.env): string | undefined {
  const base = XDG_CACHE_HOME || join(HOME, ".cache");
  // Windows gets no cache, because it lacks the file owners and modes that show whether a cache can be trusted.
  return isAbsolute(base) && process.geteuid !== undefined ? join(base, "quorate") : undefined;
}

/**
 * Identifies this build of Node, for the names of its caches. V8 accepts the cache of another build of the same
 * version, and may then crash. The result survives unpacking an archive, which changes the binary's path and time. It
 * is undefined if the binary cannot be examined, and no cache must then be used.
 */
export function nodeBuildId(): string | undefined {
  try {
    const { size, mtimeMs } = statSync(process.execPath);
    const id = `${process.version}-${process.arch}-${process.versions.v8}-${size}`;
    // Distributions put V8 into a shared library. The binary is then a stub, and a patch may change only its time.
    return Reflect.get(process.config.variables, "node_shared") === true ? `${id}-${Math.floor(mtimeMs / 1_000)}` : id;
  } catch {
    return undefined;
  }
}

export function readCodeCache(path: string, source: CachedSource): CodeCache | undefined {
  const isTrusted = (stats: Stats): boolean => isWritableOnlyBy([process.geteuid?.(), ROOT_ID, source.ownerId], stats);
  try {
    // Check the folder's owner too, because under sudo HOME may belong to another user.
    const bytes = isTrusted(statSync(dirname(path))) ? readIf(isTrusted, path) : undefined;
    if (bytes === undefined) return undefined;
    const body = bytes.subarray(CHECKSUMS_BYTES);
    if (!checksumsOf(source, body).equals(bytes.subarray(0, CHECKSUMS_BYTES))) return undefined;
    return { isComplete: body[0] === 1, data: body.subarray(1) };
  } catch {
    return undefined;
  }
}

/** Writes a cache file without fsync. If a power cut damages the file, its checksum fails and it is ignored. */
export function writeCodeCache(path: string, source: CachedSource, create: () => CodeCache): void {
  const temporary = `${path}.${process.pid}`;
  try {
    if (!makePrivateFolder(dirname(path))) return;
    const descriptor = openSync(temporary, "w", 0o600);
    try {
      const { isComplete, data } = create();
      const body = Buffer.concat([Uint8Array.of(isComplete ? 1 : 0), data]);
      writeFileSync(descriptor, Buffer.concat([checksumsOf(source, body), body]));
      renameSync(temporary, path);
    } finally {
      closeSync(descriptor);
      rmSync(temporary, { force: true });
    }
  } catch {
    // The file system may be read-only or full. The program also works without a cache.
  }
}

function checksumsOf({ text }: CachedSource, body: Uint8Array): Buffer {
  // This is not a static import, because the launcher must reset V8's flags before it loads further Node modules.
  const { crc32 } = process.getBuiltinModule("node:zlib");
  const checksums = Buffer.alloc(CHECKSUMS_BYTES);
  checksums.writeUInt32LE(crc32(body), checksums.writeUInt32LE(crc32(text)));
  return checksums;
}

/** Reads a file if it passes `isTrusted`. The open file is checked, so it cannot be swapped after the check. */
function readIf(isTrusted: (stats: Stats) => boolean, path: string): Buffer | undefined {
  const descriptor = openSync(path, "r");
  try {
    return isTrusted(fstatSync(descriptor)) ? readFileSync(descriptor) : undefined;
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Creates the folder and any missing parents. If another user can write to the nearest existing folder on the path, it
 * creates nothing and returns false.
 */
function makePrivateFolder(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats !== undefined) return isWritableOnlyBy([process.geteuid?.()], stats);
  if (!makePrivateFolder(dirname(path))) return false;
  mkdirSync(path, { mode: 0o700, recursive: true });
  return true;
}

function isWritableOnlyBy(userIds: readonly (number | undefined)[], { uid, mode }: Stats): boolean {
  return userIds.includes(uid) && (mode & WRITABLE_BY_OTHERS) === 0;
}
