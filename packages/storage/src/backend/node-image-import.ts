/**
 * Installs a received image in a running member. After a crash at any point there is one complete backend under its
 * name, and the image is kept until its rows are imported:
 *
 *     <index>.snap.db is durable      snapDbSink
 *     .snap and the log's record      the log, before the backend: it must never be behind it
 *     importImage                     <db>.tmp-received is complete; the old backend stays in use
 *     replaceBackend                  renamed over <db>, opened
 *     remove <index>.snap.db          cleanSnapDir, or at the next start
 *
 * At a start with a backend that is behind the log's snapshot, the last three steps are repeated.
 */

import { dirname } from "node:path";
import { unreachable } from "@quorate/base";
import { renameDurably } from "@quorate/files";
import { StorageError } from "../errors.ts";
import type { LmdbBackendOptions } from "./backend-options.ts";
import type { Imported, ImportOptions, ImportProgress, ImportReply } from "./import-protocol.ts";
import { type LmdbBackend, openLmdbBackend } from "./node-lmdb-backend.ts";
import { inspectLmdbFile, lmdbFailure } from "./node-lmdb-file.ts";
import { startLmdbThread } from "./node-lmdb-thread.ts";

/** The temporary file of an import while the backend at `file` is in use. It is removed at a start. */
export function receivedFile(file: string): string {
  return `${file}.tmp-received`;
}

/**
 * Creates a backend's file from a bbolt image, on a separate thread.
 * @param onProgress called periodically.
 * @throws StorageError `Corrupt` if the image is invalid; nothing is left behind
 */
export function importImage(
  options: ImportOptions,
  onProgress: (progress: ImportProgress) => void = () => {},
): Promise<Imported> {
  const worker = startLmdbThread(new URL("./node-import-worker-main.js", import.meta.url), options);
  return new Promise((resolve, reject) => {
    let settle = (): void =>
      reject(new StorageError("IoFailed", `importing ${options.image} ended without a word`, { path: options.image }));
    worker.on("message", (reply: ImportReply) => {
      switch (reply.kind) {
        case "progress":
          onProgress(reply.progress);
          return;
        case "imported":
          settle = () => resolve(reply.imported);
          return;
        case "failed":
          settle = () => reject(new StorageError(reply.code, reply.message, { path: options.image }));
          return;
        default:
          unreachable(reply);
      }
    });
    worker.on("error", (error) => {
      settle = () => reject(lmdbFailure(options.image, "importing", error));
    });
    // Settle only when the thread has exited, and so has closed the file.
    worker.on("exit", () => settle());
  });
}

export type ReplaceOptions = {
  /** The backend in use. It will be closed, and its buffered changes dropped, since the image is newer. */
  readonly backend: LmdbBackend;
  /** The path of the new file, which `importImage` has created. */
  readonly by: string;
  /** The options with which the backend was opened, and is reopened. */
  readonly options: LmdbBackendOptions;
};

/**
 * Replaces an open backend with an imported file, and opens that.
 * @throws StorageError; the process must exit
 */
export async function replaceBackend({ backend, by, options }: ReplaceOptions): Promise<LmdbBackend> {
  if (!inspectLmdbFile(by)) throw new StorageError("NotFound", `there is no ${by}`, { path: by });
  await backend.close();
  try {
    await renameDurably(by, options.file, dirname(options.file));
  } catch (error) {
    throw lmdbFailure(options.file, "replacing", error);
  }
  return openLmdbBackend(options);
}
