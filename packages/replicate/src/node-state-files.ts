/**
 * Stores large snapshots of the state machine in files named `<index>.state`, beside raft's snapshot files. Each
 * block's checksum is verified before the state machine gets the block, and an empty block ends the file.
 *
 *   ( | length u32, big endian | CRC-32 u32 | bytes | )*
 */
import { type FileHandle, open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { messageOf } from "@quorate/base";
import { crc32, openFileSink, type SnapDbSink, StorageError } from "@quorate/storage";
import type { StateSink, StateStore } from "./ports.ts";

const HEAD_BYTES = 8;
const BLOCK_BYTES = 256 * 1024;
const MIN_BYTES = 1024 * 1024;
const NAME = /^([0-9a-f]{16})\.state$/;

export function stateFiles(dir: string): StateStore {
  const nameOf = (index: number): string => `${index.toString(16).padStart(16, "0")}.state`;
  return {
    minBytes: MIN_BYTES,
    create: async (index) => blockSink(await openFileSink(dir, nameOf(index))),
    read: (index) => readBlocks(join(dir, nameOf(index))),
  };
}

/**
 * Removes the state files before `index`. The newest of them is kept, because a follower may be about to receive it.
 */
export async function removeOldStates(dir: string, index: number): Promise<void> {
  const old = (await readdir(dir)).filter((name) => Number.parseInt(NAME.exec(name)?.[1] ?? "", 16) < index);
  for (const name of old.sort().slice(0, -1)) await rm(join(dir, name), { force: true });
}

function blockSink(file: SnapDbSink): StateSink {
  let block = Buffer.allocUnsafe(HEAD_BYTES + BLOCK_BYTES);
  let length = 0;
  const flush = async (): Promise<void> => {
    const full = block.subarray(0, HEAD_BYTES + length);
    full.writeUInt32BE(length, 0);
    full.writeUInt32BE(crc32(full.subarray(HEAD_BYTES), 0), 4);
    block = Buffer.allocUnsafe(block.length);
    length = 0;
    await file.write(full);
    // Yield to the event loop. Otherwise a snapshot generator that never awaits would block the loop.
    await nextTurn();
  };
  return {
    write: async (chunk) => {
      for (let at = 0; at < chunk.length; ) {
        const part = chunk.subarray(at, at + BLOCK_BYTES - length);
        block.set(part, HEAD_BYTES + length);
        length += part.length;
        at += part.length;
        if (length === BLOCK_BYTES) await flush();
      }
    },
    commit: async () => {
      if (length > 0) await flush();
      await flush();
      await file.commit();
    },
    abort: () => file.abort(),
  };
}

const REMEDY =
  "if the replica cannot start, put the file back from a copy, or remove this replica, move its folder aside, " +
  "and add it again under a new id; keep the old folder until the new replica has caught up";

async function* readBlocks(path: string): AsyncGenerator<Uint8Array> {
  const damaged = (problem: string, cause?: unknown): StorageError =>
    new StorageError("Corrupt", `the snapshot ${path} cannot be used: ${problem}; ${REMEDY}`, { path }, cause);
  const file = await open(path).catch((error: unknown) => Promise.reject(damaged(messageOf(error), error)));
  try {
    for (let at = 0; ; ) {
      const head = await readAt(file, at, HEAD_BYTES);
      const length = head?.readUInt32BE(0) ?? Number.POSITIVE_INFINITY;
      const block = length > BLOCK_BYTES ? undefined : await readAt(file, at + HEAD_BYTES, length);
      if (block === undefined || crc32(block, 0) !== head?.readUInt32BE(4))
        throw damaged(`it is damaged or cut short at byte ${at}`);
      // A zeroed block header looks like the final empty block, so check that the file really ends here.
      if (length === 0 && at + HEAD_BYTES < (await file.stat()).size) throw damaged(`it is damaged at byte ${at}`);
      if (length === 0) return;
      at += HEAD_BYTES + length;
      yield new Uint8Array(block.buffer);
    }
  } finally {
    await file.close();
  }
}

/** Reads exactly `length` bytes. Returns undefined if the file is too short. */
async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer | undefined> {
  const bytes = Buffer.allocUnsafeSlow(length);
  for (let at = 0; at < length; ) {
    const { bytesRead } = await file.read(bytes, at, length - at, position + at);
    if (bytesRead === 0) return undefined;
    at += bytesRead;
  }
  return bytes;
}
