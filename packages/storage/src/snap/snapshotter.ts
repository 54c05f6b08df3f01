/**
 * The snapshot files of one directory: saves a snapshot atomically, finds the newest valid file, and removes old files.
 * All calls block until the disk has finished.
 */
import { type Disk, hasCode, type Logger, messageOf } from "@quorate/base";
import type { Snapshot, WalSnapshot } from "@quorate/proto";
import { decodeSnapshotFile, parseSnapFileName } from "./snap-file.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";

/** How many snapshot files `purge` keeps by default (etcd: --max-snapshots). */
const DEFAULT_KEEP_SNAPSHOTS = 5;

type OnBadFile = (name: string, error: unknown) => void;

export class Snapshotter {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #logger: Logger;

  constructor(disk: Disk, dir: string, logger: Logger) {
    this.#disk = disk;
    this.#dir = dir;
    this.#logger = logger;
  }

  /** Makes a snapshot durable. */
  save(snapshot: Snapshot): void {
    const writer = this.write(snapshot);
    while (writer.step());
  }

  /** Returns a writer that saves the snapshot in pieces, so that the caller can do other work between them. */
  write(snapshot: Snapshot): SnapshotWriter {
    return new SnapshotWriter(this.#disk, this.#dir, snapshot);
  }

  /**
   * The newest valid snapshot among those that the log records, if any. A file that is damaged or cannot be read
   * completely is renamed to `.broken`, and the next older one is tried.
   */
  loadNewestAvailable(recorded: readonly WalSnapshot[]): Snapshot | undefined {
    return this.findNewestAvailable(recorded, (name, error) => {
      this.#logger.warn(`${messageOf(error)}; it is set aside as ${name}.broken`);
      this.#disk.rename(`${this.#dir}/${name}`, `${this.#dir}/${name}.broken`);
    });
  }

  /** Returns the newest valid snapshot that the log records, and reports each bad file to `onBadFile`. */
  findNewestAvailable(recorded: readonly WalSnapshot[], onBadFile: OnBadFile): Snapshot | undefined {
    for (const name of this.#newestFirst()) {
      const named = parseSnapFileName(name);
      if (!recorded.some(({ term, index }) => term === named?.term && index === named?.index)) continue;
      const snapshot = this.#load(name, onBadFile);
      if (snapshot !== undefined) return snapshot;
    }
    return undefined;
  }

  /** Removes what unfinished saves left. */
  cleanTemporary(): void {
    for (const name of this.#disk.list(this.#dir)) {
      if (name.endsWith(".tmp")) this.#disk.remove(`${this.#dir}/${name}`);
    }
  }

  /** Deletes all but the newest `keep` files. */
  purge(keep: number = DEFAULT_KEEP_SNAPSHOTS): void {
    this.#remove(this.#newestFirst().slice(keep));
  }

  removeBefore(index: number): void {
    this.#remove(this.#newestFirst().filter((name) => parseSnapFileName(name)!.index < index));
  }

  #remove(old: readonly string[]): void {
    for (const name of old) this.#disk.remove(`${this.#dir}/${name}`);
    if (old.length > 0) this.#disk.syncDir(this.#dir);
  }

  #load(name: string, onBadFile: OnBadFile): Snapshot | undefined {
    const path = `${this.#dir}/${name}`;
    // A failure to open the file does not mean that it is damaged, so let that error fail the startup.
    const file = this.#disk.open(path, "read");
    try {
      const bytes = new Uint8Array(file.size());
      file.read(bytes, 0);
      return decodeSnapshotFile(path, bytes);
    } catch (error) {
      if (!hasCode(error, "Corrupt") && !hasCode(error, "IoFailed")) throw error;
      onBadFile(name, error);
      return undefined;
    } finally {
      file.close();
    }
  }

  #newestFirst(): string[] {
    return this.#disk
      .list(this.#dir)
      .filter((name) => parseSnapFileName(name) !== undefined)
      .reverse();
  }
}
