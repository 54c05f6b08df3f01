/**
 * What keeps a member from starting out of a directory, found before anything is written there. What only the log and the backend
 * themselves can tell is found when they are opened.
 */
import { existsSync, readdirSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { StartError } from "@quorate/base";
import { OWN_CERTIFICATES } from "@quorate/flags";
import {
  createNodeDisk,
  type DataDir,
  findBackend,
  freeBytes,
  hasWal,
  LOCK_NAME,
  SEGMENT_SIZE_BYTES,
} from "@quorate/storage";
import { type EtcdBackend, findEtcdBackend } from "../etcd-backend/node-etcd-data.ts";

/** A new member begins with a segment of the log. */
const NEW_MEMBER_BYTES = SEGMENT_SIZE_BYTES;
/** One that has started before must be able to come up and delete; LMDB's lock file alone needs room, and a bus error says nothing. */
const OLD_MEMBER_BYTES = 1024 * 1024;

/** In a data directory, while `quorate snapshot restore` makes what will be its `member`. */
export const UNFINISHED_RESTORE = "restore.tmp";
/** The same, while `quorate export` does so. */
export const UNFINISHED_EXPORT = "export.tmp";

export type FoundData = {
  /** A log was started there. */
  readonly hasLog: boolean;
  /** That a start begins with, where it is not one of ours. */
  readonly etcd: EtcdBackend | undefined;
};

/** @throws StartError `BadData`, `DiskFull`; StorageError. */
export async function checkDataDir(dir: DataDir): Promise<FoundData> {
  refuseOthers(dir);
  const etcd = findEtcdBackend(dir);
  const hasBackend = findBackend(dir) !== undefined || etcd !== undefined;
  const hasLog = hasWal(createNodeDisk(), dir);
  if (!hasLog && (hasBackend || hasSnapshots(dir))) {
    throw new StartError(
      "BadData",
      `${dir.root} holds a ${hasBackend ? "backend" : "snapshot"}, but there is no log in ${dir.wal}; if the log is elsewhere, say so with ` +
        "--wal-dir, and if it is lost, remove this member from the cluster, delete its data directory, and add it again",
    );
  }
  const needed = hasLog ? OLD_MEMBER_BYTES : NEW_MEMBER_BYTES;
  for (const path of new Set([dir.root, dir.wal])) await checkRoom(path, needed);
  return { hasLog, etcd };
}

/** What lies beside a member's data, as on a volume of its own. */
export function strangersIn({ root }: DataDir): string[] {
  return readdirSync(root).filter((name) => !["member", OWN_CERTIFICATES, LOCK_NAME].includes(name));
}

/** What is wrong with who may look into a directory; undefined where only its owner may. A volume's root often belongs to nobody in particular. */
export function permissionProblem({ root }: DataDir): string | undefined {
  const mode = statSync(root).mode & 0o777;
  if ((mode & 0o077) === 0) return undefined;
  return `directory "${root}" exists with the permission ${mode.toString(8)}; 700 is recommended, so that nobody else can read the data`;
}

/** True where a log may begin at a snapshot. */
export function hasSnapshots({ snap }: DataDir): boolean {
  return existsSync(snap) && readdirSync(snap).some((name) => name.endsWith(".snap"));
}

function refuseOthers({ root }: DataDir): void {
  if (existsSync(`${root}/proxy`)) {
    throw new StartError("BadData", `${root} holds the data of an old etcd proxy; use another directory`);
  }
  if (existsSync(`${root}/member`)) return;
  for (const [unfinished, what, command] of [
    [UNFINISHED_RESTORE, "a restore", "quorate snapshot restore"],
    [UNFINISHED_EXPORT, "an export", "quorate export"],
  ] as const) {
    if (existsSync(`${root}/${unfinished}`)) {
      const text = `${root} holds ${what} that was not finished: run \`${command}\` again`;
      throw new StartError("BadData", `${text}, or delete the directory to start with nothing`);
    }
  }
}

async function checkRoom(path: string, needed: number): Promise<void> {
  const free = await freeBytes(nearestThatExists(path));
  if (free >= needed) return;
  throw new StartError("DiskFull", `no space left for ${path}: ${free} bytes are free, a start needs ${needed}`);
}

function nearestThatExists(path: string): string {
  let at = resolve(path);
  while (!existsSync(at) && at !== dirname(at)) at = dirname(at);
  return at;
}
