/**
 * Turns a received image (a bbolt copy of the leader's backend) into a backend. The server uses only `importImage`, and
 * switches backends as node-backend-files.ts describes. A program that has a single backend file takes these steps:
 *
 * 1. `snapDbSink` stores the image durably as <index>.snap.db.
 * 2. The .snap file and its WAL record are saved. They come first, because the WAL must never be behind the backend.
 * 3. `importImage` builds <db>.tmp-received, while the old backend stays in use.
 * 4. `replaceBackend` renames that file to <db>, and opens it.
 * 5. `cleanSnapDir` removes the image, either now or at the next startup.
 *
 * A crash at any point leaves a complete backend at <db>. If that backend is older than the WAL's snapshot, the image
 * still exists, and the member repeats steps 3 to 5 at startup.
 */

import { dirname } from "node:path";
import { unreachable } from "@quorate/base";
import { renameDurably } from "@quorate/files";
import { StorageError } from "../errors.ts";
import { startInline, type Thread } from "../node-start-thread.ts";
import type { LmdbBackendOptions } from "./backend-options.ts";
import type { Imported, ImportOptions, ImportProgress, ImportReply } from "./import-protocol.ts";
import { serveImport } from "./node-import-server.ts";
import { type LmdbBackend, openLmdbBackend } from "./node-lmdb-backend.ts";
import { inspectLmdbFile, lmdbFailure } from "./node-lmdb-file.ts";
import { startLmdbThread } from "./node-lmdb-thread.ts";

/**
 * Returns the temporary path for an import that will replace `file`. A leftover file is removed at startup.
 * The server does not use this. It stays because a release has exported it.
 */
export function receivedFile(file: string): string {
  return `${file}.tmp-received`;
}

/**
 * Creates a backend's file from a bbolt image, on a separate thread unless `isInline` is set.
 * @param onProgress called periodically.
 * @throws StorageError `Corrupt` if the image is invalid; nothing is left behind
 */
export function importImage(
  options: ImportOptions,
  onProgress: (progress: ImportProgress) => void = () => {},
): Promise<Imported> {
  const worker: Thread = options.isInline
    ? startInline((port) => void serveImport(port, options))
    : startLmdbThread(new URL("./node-import-worker-main.js", import.meta.url), options);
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
 * The server does not use this. It stays because a release has exported it.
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
