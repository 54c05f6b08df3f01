/**
 * Finds the data for a path such as `member/snap/db`. etcd's manual restores from that file, but in our data
 * directories it is only a copy. It may be outdated, damaged or missing, while the backend and the WAL are complete.
 */
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, messageOf } from "@quorate/base";
import type { Entry } from "@quorate/proto";
import { findEtcdBackend } from "@quorate/server";
import { type DataDir, findBackend, hasDigest, lockDataDir, readStoredLog } from "@quorate/storage";

/** Concurrent restores briefly see each other's probe of the lock; a running member holds it permanently. */
const LOCK_PROBES = 10;
const LOCK_PROBE_PAUSE_MS = 50;

export type MemberSource = { readonly dir: DataDir; readonly backend: string };

/** Undefined if the file itself is the data: it is outside our data directory, is a snapshot, or etcd wrote it last. */
export function findMemberSource(file: string): MemberSource | undefined {
  const path = existsSync(file) ? realpathSync(file) : resolve(file);
  const snap = dirname(path);
  if (basename(path) !== "db" || basename(snap) !== "snap") return undefined;
  if (existsSync(path) && hasDigest(statSync(path).size)) return undefined;
  const member = dirname(snap);
  const dir = { root: dirname(member), snap, wal: join(member, "wal") };
  const backend = findBackend(dir);
  return backend === undefined || findEtcdBackend(dir) !== undefined ? undefined : { dir, backend };
}

export async function isRunning({ backend }: MemberSource): Promise<boolean> {
  for (let probes = 0; probes < LOCK_PROBES; probes++) {
    try {
      await (await lockDataDir(dirname(backend))).release();
      return false;
    } catch (error) {
      // A backup may be read-only.
      if (!hasCode(error, "Locked")) return false;
    }
    await sleep(LOCK_PROBE_PAUSE_MS);
  }
  return true;
}

/**
 * The entries after `index`, or the reason why the WAL cannot supply them. As with --force-new-cluster, uncommitted
 * entries are included, because the commit index on disk lags behind what was acknowledged.
 */
export function readEntriesAfter({ dir }: MemberSource, index: number): readonly Entry[] | string {
  try {
    const { snapshot, entries } = readStoredLog(dir);
    const start = snapshot?.metadata.index ?? 0;
    if (start > index) return `the backend ends at entry ${index}, and the WAL begins after entry ${start}`;
    return entries.filter((entry) => entry.index > index);
  } catch (error) {
    return messageOf(error);
  }
}
