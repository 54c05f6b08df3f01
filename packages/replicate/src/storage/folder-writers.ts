/** The writes to an open folder: of the log, of snapshots and of their states. They share the disk by disk-space.ts. */
import type { Entry } from "@quorate/proto";
import { payloadsSize } from "@quorate/raft";
import { type DurableStorage, parseSnapFileName } from "@quorate/storage";
import type { ReplicaStorage } from "../ports.ts";
import { DiskSpace, type WithSpace } from "./disk-space.ts";
import type { FileSystem } from "./file-system.ts";
import { OpenStates } from "./open-states.ts";
import { removeOldStates, removeState, stateFiles, statesIn } from "./state-files.ts";

/** What the WAL adds to an entry, and needs for a HardState, at most. */
const RECORD_BYTES = 64;

type Writers = WithSpace & Required<Pick<ReplicaStorage, "save" | "saveSnapshot" | "release" | "states">>;

export async function openWriters(files: FileSystem, dir: string, storage: DurableStorage): Promise<Writers> {
  const names = await files.list(dir);
  const restoredIndex = storage.restored.snapshot?.metadata.index ?? 0;
  // A crash can leave a state whose snapshot was never saved.
  for (const index of statesIn(names))
    if (index > restoredIndex && snapshotAt(names, index) === undefined) await removeState(files, dir, index);
  let released = restoredIndex;
  const readers = new OpenStates(files);
  const removeSpares = async (): Promise<void> => {
    await readers.closeBefore(released);
    await removeOldStates(files, dir, released, 0);
    await storage.release(released, { keepsSpares: false });
  };
  const deps = { path: dir, reserveBytes: files.limits.logReserveBytes, freeBytes: () => files.freeBytes(dir) };
  const space = new DiskSpace({ ...deps, removeSpares }, await files.freeBytes(dir));
  const states = stateFiles(readers.files, dir, space);
  const afterVacating = vacator(files, dir, names, restoredIndex);
  return {
    space,
    states: { ...states, create: (index) => afterVacating(index, () => states.create(index)) },
    discardState: (index) => removeState(files, dir, index),
    save: (hardState, entries, mustSync) =>
      space.forLog(sizeInLog(entries), () => storage.save(hardState, entries, mustSync)),
    saveSnapshot: (snapshot) =>
      space.forLog(snapshot.data?.length ?? 0, () =>
        afterVacating(snapshot.metadata.index, () => storage.saveSnapshot(snapshot)),
      ),
    release: async (index) => {
      await space.forLog(0, () => storage.release(index));
      released = Math.max(released, index);
      space.released();
      await removeOldStates(files, dir, index, 1);
    },
  };
}

function sizeInLog(entries: readonly Entry[]): number {
  return payloadsSize(entries) + RECORD_BYTES * (entries.length + 1);
}

function snapshotAt(names: readonly string[], index: number): string | undefined {
  return names.find((name) => parseSnapFileName(name)?.index === index);
}

/**
 * A crash or a damaged state can leave a snapshot file that is newer than the one in use. It is removed before its
 * index is written again, because a later start could otherwise take the new state for that of the old snapshot.
 */
function vacator(files: FileSystem, dir: string, names: readonly string[], restoredIndex: number) {
  const removals = new Map<string, Promise<void>>();
  return <T>(index: number, write: () => Promise<T>): Promise<T> => {
    const name = index > restoredIndex ? snapshotAt(names, index) : undefined;
    if (name === undefined) return write();
    const removal = removals.getOrInsertComputed(name, () =>
      files.remove(`${dir}/${name}`).then(() => files.syncDir(dir)),
    );
    return removal.then(write);
  };
}
