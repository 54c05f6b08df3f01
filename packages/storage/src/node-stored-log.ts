/**
 * Reads and copies the WAL of a stopped member, without modifying the original. The WAL gets the same validation as at
 * startup. A copy begins at the newest valid snapshot, and ends with the last valid record.
 */
import { constants, copyFile, mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@quorate/base";
import { syncPath } from "@quorate/files";
import type { Entry, Snapshot, SnapshotMetadata } from "@quorate/proto";
import type { DataDir } from "./data-dir.ts";
import { noSnapshot } from "./errors.ts";
import { createNodeDisk } from "./node-disk.ts";
import { snapFileName } from "./snap/snap-file.ts";
import { Snapshotter } from "./snap/snapshotter.ts";
import { isFromStart, readWal, snapshotFromRecord, validOf } from "./wal/reader.ts";
import { type SegmentName, searchIndex } from "./wal/segment.ts";

const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

export type StoredLog = {
  readonly metadata: Uint8Array;
  /** The snapshot at which the log begins, or undefined if the log goes back to the first entry. */
  readonly snapshot: Snapshot | undefined;
  /** True if the snapshot has no usable file, and is known only from its record in the WAL. */
  readonly lacksSnapshotFile: boolean;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
  /** The WAL segments, starting with the one that covers the snapshot. `lastBytes` is the last one's valid part. */
  readonly segments: readonly SegmentName[];
  readonly lastBytes: Uint8Array;
};

/** @throws StorageError `NotFound`, `Corrupt`, `SnapshotNotFound` */
export function readStoredLog(dir: DataDir): StoredLog {
  const disk = createNodeDisk();
  const read = readWal(disk, dir.wal, undefined);
  const snapshotter = new Snapshotter(disk, dir.snap, silentLogger);
  // As at startup, fall back to an older snapshot if the newest is damaged. But do not rename the damaged file.
  const filed = disk.exists(dir.snap) ? snapshotter.findNewestAvailable(validOf(read), () => {}) : undefined;
  const snapshot = filed ?? snapshotFromRecord(read);
  if (snapshot === undefined && !isFromStart(read)) throw noSnapshot(dir);
  const begin = snapshot?.metadata.index ?? 0;
  const { metadata, lastBytes } = read;
  const entries = read.entries.filter(({ index }) => index > begin);
  const segments = read.segments.slice(Math.max(0, searchIndex(read.segments, begin)));
  return { metadata, snapshot, lacksSnapshotFile: snapshot !== filed, entries, segments, lastBytes };
}

/** A log to copy. Only its last file is held in memory. */
export type LogSource = {
  readonly metadata: Uint8Array;
  readonly snapshot: SnapshotMetadata | undefined;
  readonly lacksSnapshotFile: boolean;
  readonly lastIndex: number;
  /** Copies the log to a directory that has no log, and syncs it. The caller must sync the parent directories. */
  readonly copyTo: (to: DataDir) => Promise<void>;
};

/** @throws StorageError like `readStoredLog` */
export function openLogSource(dir: DataDir): LogSource {
  const { metadata, snapshot: whole, lacksSnapshotFile, entries, segments, lastBytes } = readStoredLog(dir);
  const snapshot = whole?.metadata;
  return {
    metadata,
    snapshot,
    lacksSnapshotFile,
    lastIndex: entries[entries.length - 1]?.index ?? snapshot?.index ?? 0,
    copyTo: (to) => copyLog(dir, to, { segments, lastBytes, snapshot: lacksSnapshotFile ? undefined : snapshot }),
  };
}

type LogParts = {
  readonly segments: readonly SegmentName[];
  readonly lastBytes: Uint8Array;
  readonly snapshot: SnapshotMetadata | undefined;
};

async function copyLog(from: DataDir, to: DataDir, { segments, lastBytes, snapshot }: LogParts): Promise<void> {
  for (const path of [to.wal, to.snap]) await mkdir(path, { recursive: true, mode: DIRECTORY_MODE });
  const whole = segments.slice(0, -1).map(({ name }) => [join(from.wal, name), join(to.wal, name)] as const);
  if (snapshot !== undefined) {
    const name = snapFileName(snapshot.term, snapshot.index);
    whole.push([join(from.snap, name), join(to.snap, name)]);
  }
  for (const [source, target] of whole) {
    await copyFile(source, target, constants.COPYFILE_FICLONE);
    await syncPath(target);
  }
  for (const { name } of segments.slice(-1)) {
    const file = await open(join(to.wal, name), "wx", FILE_MODE);
    try {
      await file.writeFile(lastBytes);
      await file.sync();
    } finally {
      await file.close();
    }
  }
  for (const path of [to.wal, to.snap]) await syncPath(path);
}
