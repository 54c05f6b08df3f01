/**
 * A member's log and snapshots, opened together and kept consistent. Synchronous over the Disk port: servers run it on
 * its own thread (node-storage-thread.ts), tests and simulators directly.
 */
import { type Disk, freeBytes, hasCode, type Logger, messageOf } from "@quorate/base";
import type { Entry, EntryBatch, HardState, Snapshot, WalSnapshot } from "@quorate/proto";
import { type DataDir, hasWal, prepareDataDir } from "./data-dir.ts";
import { noSnapshot } from "./errors.ts";
import { parseSnapFileName } from "./snap/snap-file.ts";
import { Snapshotter } from "./snap/snapshotter.ts";
import type { WalBatch } from "./wal/batch.ts";
import { isFromStart, readWal, validOf, type WalRead } from "./wal/reader.ts";
import { Wal, type WalOptions, type WalStats } from "./wal/wal.ts";

/** What a member finds when it starts. */
export type Restored = {
  /** The log was started just now: there is nothing to restore. */
  readonly isNew: boolean;
  /** What the log says it belongs to; what was passed in for a new one. */
  readonly metadata: Uint8Array;
  readonly snapshot: Snapshot | undefined;
  readonly hardState: HardState;
  /** Entries after the snapshot. */
  readonly entries: readonly Entry[];
};

export type MemberStorageOptions = WalOptions & {
  readonly dir: DataDir;
  readonly metadata: Uint8Array;
  readonly logger: Logger;
  /** Snapshot files that `release` leaves. */
  readonly keepSnapshots?: number;
};

export class MemberStorage {
  readonly restored: Restored;
  readonly #wal: Wal;
  readonly #snapshotter: Snapshotter;
  readonly #keepSnapshots: number | undefined;
  readonly #logger: Logger;

  /** Opens or starts the storage in a directory. @throws StorageError. */
  constructor(disk: Disk, options: MemberStorageOptions) {
    const { dir, metadata, logger } = options;
    this.#keepSnapshots = options.keepSnapshots;
    this.#logger = logger;
    prepareDataDir(disk, dir);
    this.#snapshotter = new Snapshotter(disk, dir.snap, logger);
    this.#snapshotter.cleanTemporary();
    if (!hasWal(disk, dir)) {
      this.#wal = Wal.create(disk, dir.wal, metadata, options);
      const hardState = { term: 0, vote: 0n, commit: 0, explicitZeros: 0 };
      this.restored = { isNew: true, metadata, snapshot: undefined, hardState, entries: [] };
      return;
    }
    const { snapshot, read } =
      readFromNewestSnapshot(disk, dir, this.#snapshotter) ?? readFromAnySnapshot(disk, dir, this.#snapshotter);
    const { wal, content } = Wal.open(disk, dir.wal, startAt(snapshot?.metadata), options, read);
    // An idle thread may not collect garbage for a long time.
    freeBytes(new Uint8Array(read.lastBytes.buffer));
    this.#wal = wal;
    this.restored = { isNew: false, snapshot, ...content };
  }

  get stats(): WalStats {
    return this.#wal.stats;
  }

  append(batch: WalBatch): void {
    this.#wal.append(batch);
  }

  sync(): void {
    this.#wal.sync();
  }

  /** Reads some entries of [lo, hi), from `lo` on. Undefined if they cannot be read: a snapshot can replace them. */
  read(lo: number, hi: number): EntryBatch | undefined {
    try {
      return this.#wal.read(lo, hi);
    } catch (error) {
      this.#logger.warn(`cannot read entry ${lo} for a follower, which will get a snapshot: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** The file first, then the record that refers to it: a record without its file would make the log unusable. */
  saveSnapshot(snapshot: Snapshot): void {
    const save = this.beginSnapshot(snapshot);
    while (save());
  }

  /** Returns a function that saves one piece of the snapshot, and says if more remain. Appends may interleave. */
  beginSnapshot(snapshot: Snapshot): () => boolean {
    const writer = this.#snapshotter.write(snapshot);
    return () => {
      if (writer.step()) return true;
      const { index, term, confState } = snapshot.metadata;
      this.#wal.saveSnapshot({ index, term, confState, explicitZeros: 0 });
      return false;
    };
  }

  /** A durable snapshot covers everything up to `index`: removes older segments and snapshots. */
  release(index: number): void {
    this.#wal.release(index);
    this.#snapshotter.purge(this.#keepSnapshots);
  }

  /** Whether `idle` has anything to do that is worth it. */
  get hasIdleWork(): boolean {
    return this.#wal.wantsRoom;
  }

  /** Does a piece of work that need not be done now; true while there is more. */
  idle(): boolean {
    return this.#wal.prepareNext();
  }

  close(): void {
    this.#wal.close();
  }
}

type SnapshotAndLog = { readonly snapshot: Snapshot | undefined; readonly read: WalRead };

/** The usual start, which skips the segments before the newest snapshot file. Undefined if it cannot open there. */
function readFromNewestSnapshot(disk: Disk, dir: DataDir, snapshotter: Snapshotter): SnapshotAndLog | undefined {
  const newest = disk
    .list(dir.snap)
    .flatMap((name) => parseSnapFileName(name) ?? [])
    .at(-1);
  if (newest === undefined) return undefined;
  try {
    const read = readWal(disk, dir.wal, startAt(newest));
    const snapshot = snapshotter.loadNewestAvailable(validOf(read).filter(({ index }) => index === newest.index));
    return snapshot && { snapshot, read };
  } catch (error) {
    if (hasCode(error, "SnapshotNotFound") || hasCode(error, "Corrupt")) return undefined;
    throw error;
  }
}

/** Searches all segments for the newest usable snapshot. */
function readFromAnySnapshot(disk: Disk, dir: DataDir, snapshotter: Snapshotter): SnapshotAndLog {
  const whole = readWal(disk, dir.wal, undefined);
  const snapshot = snapshotter.loadNewestAvailable(validOf(whole));
  if (snapshot === undefined && !isFromStart(whole)) throw noSnapshot(dir);
  return { snapshot, read: snapshot === undefined ? whole : readWal(disk, dir.wal, startAt(snapshot.metadata)) };
}

function startAt({ index, term } = { index: 0, term: 0 }): WalSnapshot {
  return { index, term, confState: undefined, explicitZeros: 0 };
}
