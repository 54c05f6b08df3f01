/** Real files as a `FileSystem`. The log has a thread of its own, and other files go through Node's thread pool. */
import { type FileHandle, open, readdir } from "node:fs/promises";
import { hasCode, messageOf } from "@quorate/base";
import {
  freeBytes,
  lockDataDir,
  lockDataDirForReading,
  nodeSinkFiles,
  openFileSink,
  readStorageOnThread,
  StorageError,
  startStorageThread,
} from "@quorate/storage";
import { nodeHost } from "../node-host.ts";
import type { FileSystem } from "./file-system.ts";

/** Space is freed a segment at a time, so they are smaller than etcd's. Together, the kept ones hold as much. */
const SEGMENTS = { segmentSizeBytes: 8_000_000, keepSegments: 40 };

export const nodeFileSystem: FileSystem = {
  limits: nodeHost.limits,
  nextTurn: nodeHost.nextTurn,
  lock: lockDataDir,
  lockForReading: lockDataDirForReading,
  openLog: (options) => startStorageThread({ ...options, ...SEGMENTS }),
  readLog: readStorageOnThread,
  list: (dir) =>
    readdir(dir).catch((error: unknown) => {
      if (hasCode(error, "ENOENT") || hasCode(error, "ENOTDIR")) return [];
      throw new StorageError("BadDataDir", `${dir} cannot be read: ${messageOf(error)}`, { path: dir }, error);
    }),
  open: async (path) => {
    const file = await open(path).catch((error: unknown) => {
      throw new StorageError(hasCode(error, "ENOENT") ? "NotFound" : "IoFailed", messageOf(error), { path }, error);
    });
    return {
      read: (position, length) => readAt(file, position, length),
      size: async () => (await file.stat()).size,
      close: () => file.close(),
    };
  },
  create: openFileSink,
  remove: nodeSinkFiles.remove,
  freeBytes,
  syncDir: nodeSinkFiles.syncDir,
};

async function readAt(file: FileHandle, position: number, length: number): Promise<Uint8Array | undefined> {
  const bytes = Buffer.allocUnsafeSlow(length);
  for (let at = 0; at < length;) {
    const { bytesRead } = await file.read(bytes, at, length - at, position + at);
    if (bytesRead === 0) return undefined;
    at += bytesRead;
  }
  return new Uint8Array(bytes.buffer);
}
