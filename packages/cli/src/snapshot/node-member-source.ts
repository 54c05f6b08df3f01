/**
 * Reads a member's data when the user passes the path `member/snap/db`. etcd's documentation tells operators to restore
 * from that file. In a Quorate data directory, the file is only a copy, which may be outdated, damaged or missing. So
 * this code reads the member's backend and WAL instead.
 */
import { mkdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { assert, hasCode, messageOf } from "@quorate/base";
import { denialAdvice, isDenied, pathExists } from "@quorate/files";
import { findEtcdBackend } from "@quorate/server";
import {
  type DataDir,
  findBackend,
  hasDigest,
  lockDataDir,
  PinnedPages,
  readStoredLog,
  type StoredLog,
} from "@quorate/storage";
import { openMemberImage, saveImage } from "../offline/node-member-image.ts";
import { replayOf, type Source } from "./node-replay.ts";
import { BadFileError, type Reporter } from "./node-saved-file.ts";

/**
 * A member counts as running if this many attempts to lock its directory all fail. One failure proves nothing, because
 * a concurrent restore also holds the lock briefly.
 */
const LOCK_PROBES = 10;
const LOCK_PROBE_PAUSE_MS = 50;
/**
 * The maximum number of attempts to read a running member's data. The member may overwrite pages during a read, which
 * then fails on a checksum.
 */
const RUNNING_ATTEMPTS = 3;

/** `file` is the path that the user gave. */
export type MemberSource = { readonly file: string; readonly dir: DataDir; readonly backend: string };

/**
 * Returns the member whose backend should be read instead of `file`. Returns undefined if `file` itself should be read,
 * which happens in three cases:
 * - The file is not in a Quorate data directory.
 * - The file is a saved snapshot.
 * - etcd has written newer data to the file.
 */
export function findMemberSource(file: string): MemberSource | undefined {
  const path = realPathOf(file);
  const snap = dirname(path);
  if (basename(path) !== "db" || basename(snap) !== "snap") return undefined;
  if (pathExists(path) && hasDigest(statSync(path).size)) return undefined;
  const dir = { root: dirname(dirname(snap)), snap, wal: join(dirname(snap), "wal") };
  const backend = findBackend(dir);
  if (backend === undefined) return undefined;
  const etcd = findEtcdBackend(dir);
  const member = { file, dir, backend };
  return etcd === undefined || hasMoreThan(member, etcd.applied.index) ? member : undefined;
}

/**
 * Resolves symbolic links. If that fails, it only makes the path absolute. It fails for a missing file, and also for a
 * path such as /proc/self/fd/3 that refers to a deleted file.
 */
function realPathOf(file: string): string {
  try {
    return realpathSync(file);
  } catch {
    return resolve(file);
  }
}

/**
 * Whether our backend and the WAL reach beyond etcd's applied index. That happens if etcd was started after a crash,
 * and exited before it had replayed the WAL.
 */
function hasMoreThan({ dir, backend }: MemberSource, etcdIndex: number): boolean {
  const own = appliedIndexOf(backend);
  const log = tryReadLog(dir);
  if (typeof log === "string" || own < logStartOf(log)) return own > etcdIndex;
  return (log.entries.at(-1)?.index ?? own) > etcdIndex;
}

/** Returns the applied index of Quorate's backend. A damaged backend gives -1, so that etcd's file is preferred. */
function appliedIndexOf(backend: string): number {
  try {
    const pages = new PinnedPages(backend, undefined);
    void pages.close();
    return pages.applied.index;
  } catch (error) {
    if (isDenied(error)) throw error;
    return -1;
  }
}

/**
 * Converts the member's backend to a bbolt file in `staging`, and reads the WAL entries that the backend has not
 * applied. As with --force-new-cluster, this includes entries beyond the stored commit index. That index can be out of
 * date, so such entries may already have been acknowledged to clients.
 * @throws BadFileError
 */
export async function readMember(member: MemberSource, staging: DataDir, progress: Reporter): Promise<Source> {
  const { file, dir } = member;
  mkdirSync(staging.snap, { recursive: true, mode: 0o700 });
  const running = await isRunning(member);
  const stopIt = `the member of ${dir.root} is running: stop it, or use \`quorate snapshot save\``;
  if (running) progress.say(`Warning: ${stopIt}, to get all of its data`);
  for (let attempt = 1; ; attempt++) {
    try {
      return await readOnce(dir, staging, progress);
    } catch (error) {
      if (running && attempt < RUNNING_ATTEMPTS) continue;
      const alone = pathExists(file) ? `; to restore from ${file} alone, copy it to another directory` : "";
      const text = running ? `${member.backend} could not be read in one state, and ${stopIt}` : messageOf(error);
      throw new BadFileError(`${text}${alone}`, { cause: error });
    }
  }
}

async function readOnce(dir: DataDir, staging: DataDir, progress: Reporter): Promise<Source> {
  // Read the WAL before the backend. In the other order, a running member could take a snapshot in between, which would
  // leave a gap between our copy of the backend and the start of the WAL.
  const log = tryReadLog(dir);
  const logStart = typeof log === "string" ? 0 : logStartOf(log);
  const state = await openMemberImage(dir, logStart);
  assert(state !== undefined, "the member has a backend");
  const { index, byteLength } = state;
  const onWritten = (bytes: number): void => progress.report("reading", bytes, byteLength);
  const image = await saveImage(state, staging, onWritten);
  if (typeof log !== "string" && logStart <= index) {
    const entries = log.entries.filter((entry) => entry.index > index);
    return { image, replay: entries.length > 0 ? replayOf(entries) : undefined };
  }
  const why =
    typeof log === "string" ? log : `the backend ends at entry ${index}, and the WAL begins after entry ${logStart}`;
  progress.say(`Warning: the newest writes may be missing, because the WAL cannot be used: ${why}`);
  return { image, replay: undefined };
}

function logStartOf({ snapshot }: StoredLog): number {
  return snapshot?.metadata.index ?? 0;
}

/** The log, or the reason why it cannot be read. */
function tryReadLog(dir: DataDir): StoredLog | string {
  try {
    return readStoredLog(dir);
  } catch (error) {
    return messageOf(error) + denialAdvice(error);
  }
}

async function isRunning({ backend }: MemberSource): Promise<boolean> {
  for (let probes = 0; probes < LOCK_PROBES; probes++) {
    try {
      await (await lockDataDir(dirname(backend))).release();
      return false;
    } catch (error) {
      // Other errors do not indicate a running member. The directory may be a read-only copy, for example.
      if (!hasCode(error, "Locked")) return false;
    }
    await sleep(LOCK_PROBE_PAUSE_MS);
  }
  return true;
}
