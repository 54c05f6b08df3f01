/** Damages the folder of a stopped replica, and tells what a folder still holds. */
import { type Prng, silentLogger } from "@quorate/base";
import { type DataDir, dataDir, decodeSnapshotFile, MemberStorage, parseSnapFileName } from "@quorate/storage";
import type { MemoryDisk } from "@quorate/testkit";
import type { Restored } from "../../ports.ts";
import { STOP_RECORD_NAME } from "../../storage/checked-files.ts";

export const FOLDER = "/data";
export const DIR: DataDir = dataDir(FOLDER);
export const PEERS: string = `${DIR.snap}/peers`;

/** What a replica has promised to keep. */
export type Promised = {
  readonly term: number;
  readonly vote: bigint;
  readonly lastIndex: number;
  readonly lastTerm: number;
};

export function filesOn(disk: MemoryDisk): string[] {
  return [DIR.wal, DIR.snap]
    .flatMap((dir) => (disk.exists(dir) ? disk.list(dir).map((name) => `${dir}/${name}`) : []))
    .filter((path) => path.endsWith(`/${STOP_RECORD_NAME}`) || !/tmp|broken/.test(path));
}

/** Removes a file or folder, takes it from an older copy, or flips a bit. Returns the path and what it did. */
export function damage(disk: MemoryDisk, older: MemoryDisk, prng: Prng): string {
  const files = filesOn(disk);
  const ofKind = files.filter((path) => path.endsWith(prng.pick([".wal", ".snap", ".state", PEERS])));
  const path = prng.pick([prng.pick([FOLDER, DIR.wal, DIR.snap]), prng.pick(files), ofKind.at(-1)]) ?? FOLDER;
  if (files.includes(path) && prng.chance(0.2)) {
    const bytes = disk.contents(path);
    bytes[prng.below(bytes.length)]! ^= 1;
    disk.replace(path, bytes);
    return `${path} has a wrong bit`;
  }
  if (disk.exists(path)) disk.remove(path);
  if (prng.chance(0.5)) return `${path} is missing`;
  for (const file of filesOn(older).filter((name) => name.startsWith(path))) {
    disk.makeDir(file.slice(0, file.lastIndexOf("/")));
    disk.replace(file, older.contents(file));
  }
  return `${path} is older`;
}

export function promisedIn({ hardState: { term, vote }, entries, snapshot }: Restored): Promised {
  const last = entries.at(-1) ?? snapshot?.metadata;
  return { term, vote, lastIndex: last?.index ?? 0, lastTerm: last?.term ?? 0 };
}

export function promisedOn(disk: MemoryDisk): Promised {
  return promisedIn(
    new MemberStorage(disk.clone(), { dir: DIR, metadata: new Uint8Array(0), logger: silentLogger }).restored,
  );
}

export function hasLost(undamaged: MemoryDisk, restored: Restored): boolean {
  const [before, now] = [promisedOn(undamaged), promisedIn(restored)];
  // Peers may know the id of a storage even before it has any entry.
  if (now.lastIndex === 0 && restored.peerInfo === undefined && undamaged.exists(PEERS)) return true;
  return (
    now.term < before.term ||
    now.vote !== before.vote ||
    now.lastIndex < before.lastIndex ||
    now.lastTerm < before.lastTerm
  );
}

/** Returns the index in the name of a snapshot file, or 0 for another file. */
export function snapshotIndexOf(path: string): number {
  return parseSnapFileName(path.slice(DIR.snap.length + 1))?.index ?? 0;
}

export function isIntactSnapshot(disk: MemoryDisk, path: string): boolean {
  try {
    decodeSnapshotFile(path, disk.contents(path));
    return true;
  } catch {
    return false;
  }
}

export function peersOn(disk: MemoryDisk): string {
  return disk.exists(PEERS) ? new TextDecoder().decode(disk.contents(PEERS)) : "";
}

/** Returns a copy of `disk` with the snapshots and states of `source` put back. */
export function withSnapshotsOf(source: MemoryDisk, disk: MemoryDisk): MemoryDisk {
  const copy = disk.clone();
  for (const path of filesOn(source)) if (/\.(snap|state)$/.test(path)) copy.replace(path, source.contents(path));
  return copy;
}

/** Returns true if the replica on this disk has saved which storage member `id` has. */
export function hasOnRecord(disk: MemoryDisk, id: number): boolean {
  return peersOn(disk).includes(`["${id}",{"disk"`);
}
