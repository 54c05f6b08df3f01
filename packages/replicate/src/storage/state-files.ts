/**
 * Stores large snapshots of the state machine in files named `<index>.state`, beside raft's snapshot files. Each
 * block's checksum is verified before the state machine gets the block, and an empty block ends the file.
 *
 *   ( | length u32, big endian | CRC-32 u32 | bytes | )*
 */

import { hasCode, messageOf } from "@quorate/base";
import { crc32, StorageError } from "@quorate/storage";
import type { StateSink, StateStore } from "../ports.ts";
import type { DiskSpace } from "./disk-space.ts";
import type { FileSystem } from "./file-system.ts";

const HEAD_BYTES = 8;
const NAME = /^[0-9a-f]{16}\.state$/;

export function stateFiles(files: FileSystem, dir: string, space?: DiskSpace): StateStore {
  return {
    minBytes: files.limits.stateFileBytes,
    create: async (index) => {
      const file = await files.create(dir, nameOf(index));
      return blockSink(files, space?.forState(file) ?? file);
    },
    read: (index) => readBlocks(files, `${dir}/${nameOf(index)}`),
  };
}

/**
 * Removes the state files before `index`, except for the newest `kept`. A follower may be about to receive the newest.
 */
export async function removeOldStates(files: FileSystem, dir: string, index: number, kept: 0 | 1): Promise<void> {
  const old = statesIn(await files.list(dir)).filter((found) => found < index);
  for (const found of old.sort((a, b) => b - a).slice(kept)) await removeState(files, dir, found);
}

export function removeState(files: FileSystem, dir: string, index: number): Promise<void> {
  return files.remove(`${dir}/${nameOf(index)}`);
}

/** Returns the indexes of the state files among these names. */
export function statesIn(names: readonly string[]): number[] {
  return names.filter((name) => NAME.test(name)).map((name) => Number.parseInt(name, 16));
}

function nameOf(index: number): string {
  return `${index.toString(16).padStart(16, "0")}.state`;
}

function blockSink({ limits, nextTurn }: FileSystem, file: StateSink): StateSink {
  let block = new Uint8Array(HEAD_BYTES + limits.blockBytes);
  let length = 0;
  const flush = async (): Promise<void> => {
    const full = block.subarray(0, HEAD_BYTES + length);
    const head = new DataView(full.buffer);
    head.setUint32(0, length);
    head.setUint32(4, crc32(full.subarray(HEAD_BYTES), 0));
    block = new Uint8Array(block.length);
    length = 0;
    await file.write(full);
    // Yield to the event loop. Otherwise a snapshot generator that never awaits would block the loop.
    await new Promise<void>(nextTurn);
  };
  return {
    write: async (chunk) => {
      for (let at = 0; at < chunk.length;) {
        const part = chunk.subarray(at, at + limits.blockBytes - length);
        block.set(part, HEAD_BYTES + length);
        length += part.length;
        at += part.length;
        if (length === limits.blockBytes) await flush();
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
  "if the replica cannot start, put the file back from a copy of its own folder, never from another replica; " +
  "or remove this replica, move its folder aside, and add it again under a new id; " +
  "keep the old folder until the new replica has caught up";

async function* readBlocks(files: FileSystem, path: string): AsyncGenerator<Uint8Array> {
  const damaged = (problem: string, cause?: unknown): StorageError =>
    new StorageError("Corrupt", `the snapshot ${path} cannot be used: ${problem}; ${REMEDY}`, { path }, cause);
  const file = await files
    .open(path)
    .catch((error: unknown) => Promise.reject(hasCode(error, "NotFound") ? damaged(messageOf(error), error) : error));
  try {
    for (let at = 0; ;) {
      const head = await file.read(at, HEAD_BYTES).then((bytes) => bytes && new DataView(bytes.buffer));
      const length = head?.getUint32(0) ?? Number.POSITIVE_INFINITY;
      const block = length > files.limits.blockBytes ? undefined : await file.read(at + HEAD_BYTES, length);
      if (block === undefined || crc32(block, 0) !== head?.getUint32(4))
        throw damaged(`it is damaged or cut short at byte ${at}`);
      // A zeroed block header looks like the final empty block, so check that the file really ends here.
      if (length === 0 && at + HEAD_BYTES < (await file.size())) throw damaged(`it is damaged at byte ${at}`);
      if (length === 0) return;
      at += HEAD_BYTES + length;
      yield block;
    }
  } finally {
    await file.close();
  }
}
