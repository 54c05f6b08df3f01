/** Builds a backend's file from a received bbolt image. node-backend-files.ts describes the switch to it. */

import { unreachable } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import { startInline, type Thread } from "../../node-start-thread.ts";
import { lmdbFailure } from "../lmdb/node-lmdb-file.ts";
import { startLmdbThread } from "../lmdb/node-lmdb-thread.ts";
import type { Imported, ImportOptions, ImportProgress, ImportReply } from "./import-protocol.ts";
import { serveImport } from "./node-import-server.ts";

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
    : startLmdbThread(new URL("./node-import-worker-main.ts", import.meta.url), options);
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
