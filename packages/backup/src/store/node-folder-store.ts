/** A folder of the file system as a store. */
import { createReadStream } from "node:fs";
import { open, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { renameDurably } from "@quorate/files";
import type { Chunks, OpenStore } from "./store.ts";

/** Only the owner may read the files, because they contain all values, and snapshots also contain password hashes. */
export const FILE_MODE = 0o600;
/** The temporary name of a snapshot file while it is being written. */
export const LARGE_PART_NAME = "snapshot.part";
const SMALL_PART_NAME = "file.part";
/** Matches the temporary files of this store and of `saveSnapshot`, so that a cleanup deletes no unrelated file. */
const TEMPORARY = /^(\.?snapshot\.part(\.[\da-f]{8}\.part)?|file\.part)$/;
const READ_BYTES = 1024 * 1024;
/** Large files are synced after every so many bytes. One large sync at the end would delay the change log's syncs. */
const SYNC_BYTES = 32 * 1024 * 1024;

/** At most one `write` and one `writeLarge` may run at a time, because each uses a fixed temporary file name. */
export class FolderStore implements OpenStore {
  readonly kind = "folder";
  readonly location: string;

  constructor(path: string) {
    this.location = path;
  }

  pathOf(name: string): string {
    return join(this.location, name);
  }

  child(name: string): FolderStore {
    return new FolderStore(this.pathOf(name));
  }

  async list(needsSize?: (name: string) => boolean): Promise<Map<string, number>> {
    const entryOf = async (name: string): Promise<[string, number]> => [
      name,
      needsSize?.(name) === true ? (await stat(this.pathOf(name))).size : 0,
    ];
    return new Map(await Promise.all((await readdir(this.location)).map(entryOf)));
  }

  read(name: string, from = 0): AsyncGenerator<Uint8Array, void> {
    return readFileChunks(this.pathOf(name), from);
  }

  write(name: string, bytes: Uint8Array): Promise<void> {
    return this.#write(SMALL_PART_NAME, name, [bytes]);
  }

  writeLarge(name: string, chunks: Chunks): Promise<void> {
    return this.#write(LARGE_PART_NAME, name, chunks);
  }

  remove(name: string): Promise<void> {
    return rm(this.pathOf(name), { force: true });
  }

  async removeUnfinished(): Promise<void> {
    for (const name of await readdir(this.location)) if (TEMPORARY.test(name)) await this.remove(name);
  }

  close(): void {}

  async #write(partName: string, name: string, chunks: Chunks | readonly Uint8Array[]): Promise<void> {
    try {
      await writeFileChunks(this.pathOf(partName), chunks);
      await renameDurably(this.pathOf(partName), this.pathOf(name), this.location);
    } finally {
      await this.remove(partName);
    }
  }
}

export async function* readFileChunks(path: string, start = 0): AsyncGenerator<Uint8Array, void> {
  yield* createReadStream(path, { start, highWaterMark: READ_BYTES });
}

export async function writeFileChunks(path: string, chunks: Chunks | readonly Uint8Array[]): Promise<void> {
  const file = await open(path, "w", FILE_MODE);
  try {
    let size = 0;
    for await (const chunk of chunks) {
      await file.writeFile(chunk);
      size += chunk.length;
      if (size % SYNC_BYTES < chunk.length) await file.datasync();
    }
  } finally {
    await file.close();
  }
}
