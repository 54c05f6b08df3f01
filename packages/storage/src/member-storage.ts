/**
 * A member's WAL and snapshots, opened together and kept consistent. All calls block on the `Disk` interface, so a
 * server runs this class on a separate thread (node-storage-thread.ts). Tests and simulators call it directly.
 */
import { type Disk, freeBytes, hasCode, type Logger, messageOf } from "@quorate/base";
import type { Entry, EntryBatch, HardState, Snapshot, WalSnapshot } from "@quorate/proto";
import { type DataDir, hasWal, prepareDataDir } from "./data-dir.ts";
import { noSnapshot } from "./errors.ts";
import { parseSnapFileName } from "./snap/snap-file.ts";
import { Snapshotter } from "./snap/snapshotter.ts";
import type { WalBatch } from "./wal/batch.ts";
import { isFromStart, readWal, snapshotFromRecord, validOf, type WalRead } from "./wal/reader.ts";
import { Wal, type WalOptions, type WalStats } from "./wal/wal.ts";

/** What a member finds when it starts. */
export type Restored = {
  /** The log was started just now: there is nothing to restore. */
  readonly isNew: boolean;
  /** The WAL's metadata, which identifies the member and the cluster. For a new WAL it comes from the options. */
  readonly metadata: Uint8Array;
  readonly snapshot: Snapshot | undefined;
  readonly hardState: HardState;
  /** Entries after the snapshot. */
  readonly entries: readonly Entry[];
  /** The newer snapshots that the WAL records, if there are any. Their files are damaged, missing or not wanted. */
  readonly skippedSnapshots?: readonly WalSnapshot[];
};

export type MemberStorageOptions = WalOptions & {
  readonly dir: DataDir;
  readonly metadata: Uint8Array;
  readonly logger: Logger;
  /** How many snapshot files `release` keeps. */
  readonly keepSnapshots?: number;
  /** Only a snapshot below this index is used. */
  readonly snapshotBefore?: number | undefined;
  /** The state is in a backend, which the caller checks. So a snapshot's record is enough if no file is usable. */
  readonly hasBackend?: boolean | undefined;
};

export class MemberStorage {
  readonly restored: Restored;
  readonly #wal: Wal;
  readonly #snapshotter: Snapshotter;
  readonly #keepSnapshots: number | undefined;
  readonly #logger: Logger;

  /**
   * Opens or starts the storage in a directory.
   * @throws StorageError.
   */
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
    const { snapshot, read } = readSnapshotAndLog(disk, options, (recorded) =>
      this.#snapshotter.loadNewestAvailable(recorded),
    );
    const { wal, content } = Wal.open(disk, dir.wal, startAt(snapshot?.metadata), options, read);
    // Free the segment's buffer now, because an idle thread may not collect garbage for a long time.
    freeBytes(new Uint8Array(read.lastBytes.buffer));
    this.#wal = wal;
    this.restored = { isNew: false, snapshot, ...content, ...skippedIn({ snapshot, read }) };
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

  /** Reads a prefix of the entries in [lo, hi). Returns undefined on failure; the follower then gets a snapshot. */
  read(lo: number, hi: number): EntryBatch | undefined {
    try {
      return this.#wal.read(lo, hi);
    } catch (error) {
      this.#logger.warn(`cannot read entry ${lo} for a follower, which will get a snapshot: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** Saves the snapshot file, and then its WAL record. A record without its file would make the WAL unusable. */
  saveSnapshot(snapshot: Snapshot): void {
    const save = this.beginSnapshot(snapshot);
    while (save());
  }

  /**
   * Returns a function that saves the next piece of the snapshot, and returns true while more remain. The caller may
   * append to the WAL between pieces.
   */
  beginSnapshot(snapshot: Snapshot): () => boolean {
    const writer = this.#snapshotter.write(snapshot);
    return () => {
      if (writer.step()) return true;
      const { index, term, confState } = snapshot.metadata;
      this.#wal.saveSnapshot({ index, term, confState, explicitZeros: 0 });
      return false;
    };
  }

  /**
   * A durable snapshot covers everything up to `index`: removes older segments and snapshots.
   * @param keepsSpares false also removes those that the options keep.
   */
  release(index: number, keepsSpares = true): void {
    this.#wal.release(index, keepsSpares ? undefined : 1);
    if (keepsSpares) this.#snapshotter.purge(this.#keepSnapshots);
    else this.#snapshotter.removeBefore(index);
  }

  /** Whether the WAL needs more preallocated space, which `idle` provides. */
  get hasIdleWork(): boolean {
    return this.#wal.needsPreallocation;
  }

  /** Preallocates a piece of the WAL. Call it when no request is pending. Returns true while there is more to do. */
  idle(): boolean {
    return this.#wal.prepareNext();
  }

  close(): void {
    this.#wal.close();
  }
}

type SnapshotAndLog = { readonly snapshot: Snapshot | undefined; readonly read: WalRead };

/** Returns the newest of the recorded snapshots that has a usable file. */
type Load = (recorded: readonly WalSnapshot[]) => Snapshot | undefined;

/**
 * Returns what a stopped member holds, and changes nothing on disk. Unlike a start, it also uses a snapshot beyond the
 * end of the log, because no leader will send that state again.
 * @throws StorageError.
 */
export function readMemberStorage(disk: Disk, options: MemberStorageOptions): Restored {
  const { dir, logger, snapshotBefore = Number.POSITIVE_INFINITY } = options;
  const snapshotter = new Snapshotter(disk, dir.snap, logger);
  const load: Load = (wanted) =>
    snapshotter.findNewestAvailable(wanted, (_name, error) => logger.warn(messageOf(error)));
  const found = readSnapshotAndLog(disk, options, load);
  const { metadata, hardState, entries } = found.read;
  const restored = { isNew: false, snapshot: found.snapshot, metadata, hardState, entries, ...skippedIn(found) };
  if (!disk.exists(dir.snap)) return restored;
  const snapshot = load(snapshotsBeyond(restored, disk.list(dir.snap)).filter(({ index }) => index < snapshotBefore));
  if (snapshot === undefined) return restored;
  logger.warn(
    `the log in ${dir.root} ends before its snapshot at index ${snapshot.metadata.index}, so any later entries are lost`,
  );
  return { isNew: false, snapshot, metadata, hardState, entries: [] };
}

/**
 * Lists the snapshots among these file names that are newer than the whole log. Either the log has lost its end, or
 * the member crashed while it saved a snapshot from the leader. In both cases their state was committed.
 */
export function snapshotsBeyond({ snapshot, entries }: Restored, names: readonly string[]): WalSnapshot[] {
  const end = startAt(entries.at(-1) ?? snapshot?.metadata);
  return names
    .flatMap((name) => parseSnapFileName(name) ?? [])
    .filter(({ index, term }) => index > end.index && term >= end.term)
    .map(startAt);
}

function readSnapshotAndLog(disk: Disk, options: MemberStorageOptions, load: Load): SnapshotAndLog {
  const { dir, snapshotBefore } = options;
  // A copy of a directory may lack the folder of snapshots, if that was empty.
  if (!disk.exists(dir.snap)) return readFromAnySnapshot(disk, options, () => undefined);
  if (snapshotBefore === undefined)
    return readFromNewestSnapshot(disk, dir, load) ?? readFromAnySnapshot(disk, options, load);
  return readFromAnySnapshot(disk, options, (recorded) => load(recorded.filter(({ index }) => index < snapshotBefore)));
}

function skippedIn({ snapshot, read }: SnapshotAndLog): Pick<Restored, "skippedSnapshots"> {
  const skippedSnapshots = validOf(read).filter(({ index }) => index > (snapshot?.metadata.index ?? 0));
  return skippedSnapshots.length === 0 ? {} : { skippedSnapshots };
}

/**
 * The fast path at startup: reads only the WAL after the newest snapshot. Returns undefined if that fails. A crash can
 * leave a file that the WAL does not record. The one before is then tried, which needs no older segment either.
 */
function readFromNewestSnapshot(disk: Disk, dir: DataDir, load: Load): SnapshotAndLog | undefined {
  const files = disk.list(dir.snap).flatMap((name) => parseSnapFileName(name) ?? []);
  for (const newest of files.reverse()) {
    try {
      const read = readWal(disk, dir.wal, startAt(newest));
      const snapshot = load(validOf(read).filter(({ index }) => index === newest.index));
      return snapshot && { snapshot, read };
    } catch (error) {
      if (hasCode(error, "Corrupt")) return undefined;
      if (!hasCode(error, "SnapshotNotFound")) throw error;
    }
  }
  return undefined;
}

/** Searches all segments for the newest usable snapshot. */
function readFromAnySnapshot(disk: Disk, { dir, hasBackend }: MemberStorageOptions, load: Load): SnapshotAndLog {
  const whole = readWal(disk, dir.wal, undefined);
  const snapshot = load(validOf(whole)) ?? (hasBackend ? snapshotFromRecord(whole) : undefined);
  if (snapshot === undefined && !isFromStart(whole)) throw noSnapshot(dir);
  return { snapshot, read: snapshot === undefined ? whole : readWal(disk, dir.wal, startAt(snapshot.metadata)) };
}

function startAt({ index, term } = { index: 0, term: 0 }): WalSnapshot {
  return { index, term, confState: undefined, explicitZeros: 0 };
}
