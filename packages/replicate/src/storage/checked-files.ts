/** The files of a replica's folder that are written whole. Each holds a CRC-32 in hex, a space, and then the data. */
import { concatBytes, equalBytes } from "@quorate/base";
import { crc32, StorageError } from "@quorate/storage";
import type { StopRecordStore } from "../ports.ts";
import type { DiskSpace } from "./disk-space.ts";
import { type FileSystem, readWhole } from "./file-system.ts";

/** This file stores what the replica knows about its peers. */
export const PEER_INFO_NAME = "peers";
/** Releases before 0.7.0 delete names with this prefix when they start, so a record does not outlive their runs. */
export const STOP_RECORD_NAME = "tmp-stop-record";
const CHECKSUM_LENGTH = 9;

export async function readPeerInfo(files: FileSystem, dir: string): Promise<Uint8Array | undefined> {
  if (!(await files.list(dir)).includes(PEER_INFO_NAME)) return undefined;
  const path = `${dir}/${PEER_INFO_NAME}`;
  return dataIn(await readWhole(files, path), path, "; delete it, and the replica asks its peers again");
}

export async function writeChecked(files: FileSystem, dir: string, name: string, data: Uint8Array): Promise<void> {
  const sink = await files.create(dir, name);
  await sink.write(concatBytes([checksumOf(data), data]));
  await sink.commit();
}

/** @param exists is true if the folder had a record when it was opened. */
export function stopRecordFile(files: FileSystem, dir: string, space: DiskSpace, exists: boolean): StopRecordStore {
  const path = `${dir}/${STOP_RECORD_NAME}`;
  let isThere = exists;
  return {
    save: async (bytes) => {
      await space.makeRoom(bytes.length);
      await writeChecked(files, dir, STOP_RECORD_NAME, bytes);
    },
    read: async () => (isThere ? dataIn(await readWhole(files, path), path, "") : undefined),
    remove: async () => {
      if (!isThere) return;
      isThere = false;
      await files.remove(path);
      await files.syncDir(dir);
    },
  };
}

function checksumOf(data: Uint8Array): Uint8Array {
  return new TextEncoder().encode(`${crc32(data, 0).toString(16)} `.padStart(CHECKSUM_LENGTH, "0"));
}

function dataIn(bytes: Uint8Array, path: string, advice: string): Uint8Array {
  const data = bytes.subarray(CHECKSUM_LENGTH);
  if (equalBytes(checksumOf(data), bytes.subarray(0, CHECKSUM_LENGTH))) return data;
  throw new StorageError("Corrupt", `${path} is damaged${advice}`, { path });
}
