/** Writes a snapshot to a file. The file appears only when it is complete, verified and synced. */
import { rmSync, statSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ChunkQueue, platformOf } from "@quorate/base";

const DIGEST_BYTES = 32;
const WRITE_BYTES = 1024 * 1024;
/**
 * The file is synced each time this many bytes have been written. A single sync of gigabytes at the end would delay the
 * syncs of other files, such as a backup's change log.
 */
const SYNC_BYTES = 32 * 1024 * 1024;

/**
 * Saves a snapshot, and resolves to its size. The data must end with the SHA-256 of the preceding bytes. After a
 * failure, the file at `path` is unchanged.
 */
export async function saveSnapshot(path: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  // Accept only a regular file, because the final rename would replace a device such as /dev/null.
  if (path === "" || path.endsWith("/") || statSync(path, { throwIfNoEntry: false })?.isFile() === false)
    throw new Error(`"${path}" is not a regular file`);
  const temporary = join(dirname(path), `.${basename(path).slice(0, 40)}.${crypto.randomUUID().slice(0, 8)}.part`);
  const fs = process.getBuiltinModule("node:fs/promises");
  // A snapshot has all values and password hashes, so only its owner may read it.
  const file = await fs.open(temporary, "wx", 0o600).catch((error: Error) => {
    throw new Error(`cannot write to the directory ${dirname(path)}: ${error.message.split(", open ")[0]}`);
  });
  try {
    const size = await writeVerified(file, chunks);
    await file.close();
    await fs.rename(temporary, path);
    await syncDirectory(dirname(path));
    return size;
  } finally {
    await file.close();
    rmSync(temporary, { force: true });
  }
}

async function writeVerified(file: FileHandle, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  const hash = process.getBuiltinModule("node:crypto").createHash("sha256");
  let tail: Buffer = Buffer.alloc(0);
  let size = 0;
  for await (const batch of batched(chunks)) {
    const unhashed = Buffer.concat([tail, batch]);
    hash.update(unhashed.subarray(0, -DIGEST_BYTES));
    tail = unhashed.subarray(-DIGEST_BYTES);
    size += batch.length;
    await file.writeFile(batch);
    if (size % SYNC_BYTES < batch.length) await file.datasync();
  }
  if (size <= DIGEST_BYTES || !hash.digest().equals(tail))
    throw new Error("the snapshot is damaged or incomplete: its SHA-256 does not match");
  await file.sync();
  return size;
}

/** Combines chunks into larger writes, because members send only 32 KiB at a time. */
async function* batched(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const pending = new ChunkQueue();
  for await (const chunk of chunks) {
    pending.push(chunk);
    if (pending.byteLength >= WRITE_BYTES) yield pending.takeAll();
  }
  yield pending.takeAll();
}

/** Syncs a directory. The storage package has the same function, but importing it would load LMDB into the client. */
async function syncDirectory(path: string): Promise<void> {
  if (!platformOf(process.platform).syncsReadHandles) return;
  const directory = await process.getBuiltinModule("node:fs/promises").open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
