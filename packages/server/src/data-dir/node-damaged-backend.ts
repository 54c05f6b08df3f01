/**
 * Keeps a damaged backend for later diagnosis. A repair moves the backend and its index checkpoint to
 * `member/damaged-TIME`. At most one damaged backend is kept, and it is deleted if the member needs the space.
 */
import { readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { hasCode } from "@quorate/base";
import { pathExists } from "@quorate/files";
import {
  createNodeDisk,
  type DataDir,
  discardBackend,
  findBackend,
  freeBytes,
  LOW_DISK_BYTES,
  removeImagesAtStart,
} from "@quorate/storage";
import { removeEtcdBackend } from "./node-etcd-data.ts";

const PREFIX = "damaged-";

/** Returns the path at which a damaged backend is kept. Every attempt at one repair gets the same path. */
export function damagedPath(dir: DataDir, sinceMs: number): string {
  return join(dirname(dir.snap), `${PREFIX}${new Date(sinceMs).toISOString().replace(/[-:.]/g, "")}`);
}

/** Moves the damaged backend to `path`, and removes every other backend from which a start could load the old state. */
export async function setAside(dir: DataDir, path: string): Promise<void> {
  await removeEtcdBackend(dir);
  for (let file = findBackend(dir); file !== undefined; file = findBackend(dir)) {
    // If `path` exists, an interrupted repair has already moved the damaged backend, and `file` is its replacement.
    if (!pathExists(path)) await moveUnlessOnOtherDisk(dirname(file), path);
    await discardBackend(file);
    for (const parent of [dirname(path), dirname(dirname(file))]) createNodeDisk().syncDir(parent);
  }
}

/** Frees disk space for a snapshot. Deletes any earlier damaged backend, and if necessary the current backend too. */
export async function makeRoom(dir: DataDir, path: string, sizeBytes: number): Promise<void> {
  await discardDamaged(dir, path);
  await removeImagesAtStart(dir, 0);
  if ((await freeBytes(dir.snap)) >= sizeBytes + LOW_DISK_BYTES) return;
  await setAside(dir, path);
  await discardDamaged(dir);
}

export async function discardDamaged(dir: DataDir, except?: string): Promise<void> {
  const member = dirname(dir.snap);
  for (const name of await readdir(member)) {
    const path = join(member, name);
    if (name.startsWith(PREFIX) && path !== except) await rm(path, { recursive: true, force: true });
  }
}

async function moveUnlessOnOtherDisk(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
  } catch (error) {
    if (!hasCode(error, "EXDEV")) throw error;
  }
}
