/**
 * The operations on which a replica's folder is built. They decide nothing, so that folder.ts and state-files.ts run
 * unchanged on a simulated disk. node-file-system.ts has the real ones.
 */
import type { DataDirLock, DurableStorage, Restored, StorageThreadOptions } from "@quorate/storage";
import type { Host, StateSink } from "../ports.ts";

export type FileSystem = Pick<Host, "limits" | "nextTurn"> & {
  readonly lock: (folder: string) => Promise<DataDirLock>;
  readonly lockForReading: (folder: string) => Promise<DataDirLock>;
  /** Opens the WAL and raft's snapshot files, and creates the WAL if there is none. */
  readonly openLog: (options: StorageThreadOptions) => Promise<DurableStorage>;
  readonly readLog: (options: Omit<StorageThreadOptions, "metadata">) => Promise<Restored>;
  /** Returns no names if the directory does not exist, and rejects if it cannot be read. */
  readonly list: (dir: string) => Promise<string[]>;
  /** Rejects with the code `NotFound` if the file does not exist. */
  readonly open: (path: string) => Promise<ReadableFile>;
  /** Writes a file whose name begins with "tmp" until the commit. The sink keeps the chunks, so do not reuse them. */
  readonly create: (dir: string, name: string) => Promise<StateSink>;
  /** Removes a file if it exists. */
  readonly remove: (path: string) => Promise<void>;
  /** Returns Infinity if the file system does not tell. */
  readonly freeBytes: (dir: string) => Promise<number>;
  readonly syncDir: (dir: string) => Promise<void>;
};

export type ReadableFile = {
  /** Returns `length` bytes in a buffer of their own, or undefined if the file is too short. */
  readonly read: (position: number, length: number) => Promise<Uint8Array | undefined>;
  readonly size: () => Promise<number>;
  readonly close: () => Promise<void>;
};

export async function readWhole(files: FileSystem, path: string): Promise<Uint8Array> {
  const file = await files.open(path);
  try {
    return (await file.read(0, await file.size())) ?? new Uint8Array(0);
  } finally {
    await file.close();
  }
}
