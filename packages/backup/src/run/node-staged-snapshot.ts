/**
 * Holds a downloaded snapshot in a local file until it is stored in the backup. The snapshot's name includes its
 * revision, which can be read only from a local file.
 */
import { createHash } from "node:crypto";
import { rm, stat } from "node:fs/promises";
import { saveSnapshot } from "@quorate/client";
import { renameDurably } from "@quorate/files";
import type { Cipher } from "../age/node-keys.ts";
import { digestProblem } from "../folder/node-snapshot-image.ts";
import { LARGE_PART_NAME, readFileChunks, writeFileChunks } from "../store/node-folder-store.ts";
import { createScratchFile } from "../store/node-scratch-file.ts";
import type { Chunks, Store } from "../store/store.ts";

/** `sha256` is set if the snapshot needs a summary file, because it is encrypted or in a bucket. */
export type StoredSnapshot = { readonly bytes: number; readonly sha256?: string };

export interface StagedSnapshot {
  readonly path: string;
  /** The local folders that need free space for the snapshot. */
  readonly dirs: readonly string[];
  /** Writes the file, and verifies its SHA-256. */
  receive(chunks: Chunks): Promise<void>;
  storeAs(name: string, signal: AbortSignal): Promise<StoredSnapshot>;
  close(): Promise<void>;
}

export function stageSnapshot(store: Store, encrypt: Cipher | undefined, tempDirs: readonly string[]): StagedSnapshot {
  return store.kind === "folder" && encrypt === undefined ? inFolder(store) : inScratchFile(store, encrypt, tempDirs);
}

function inFolder(store: Store): StagedSnapshot {
  const path = store.pathOf(LARGE_PART_NAME);
  return {
    path,
    dirs: [store.location],
    receive: async (chunks) => void (await saveSnapshot(path, chunks)),
    async storeAs(name) {
      const { size: bytes } = await stat(path);
      await renameDurably(path, store.pathOf(name), store.location);
      return { bytes };
    },
    close: () => rm(path, { force: true }),
  };
}

function inScratchFile(store: Store, encrypt: Cipher | undefined, tempDirs: readonly string[]): StagedSnapshot {
  const file = createScratchFile(tempDirs);
  return {
    path: file.path,
    dirs: store.kind === "folder" ? [file.dir, store.location] : [file.dir],
    async receive(chunks) {
      await writeFileChunks(file.path, chunks);
      const problem = await digestProblem(readFileChunks(file.path));
      if (problem !== undefined) throw new Error(`the received snapshot is damaged: ${problem}`);
    },
    async storeAs(name, signal) {
      const hash = createHash("sha256");
      let bytes = 0;
      async function* stored(): Chunks {
        for await (const chunk of encrypt?.(readFileChunks(file.path)) ?? readFileChunks(file.path)) {
          signal.throwIfAborted();
          hash.update(chunk);
          bytes += chunk.length;
          yield chunk;
        }
      }
      await store.writeLarge(name, stored(), (await stat(file.path)).size);
      return { bytes, sha256: hash.digest("hex") };
    },
    close: async () => file.close(),
  };
}
