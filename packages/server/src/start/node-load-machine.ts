/**
 * Opens the state machine on a backend, yielding regularly to the event loop. The key index is loaded from a checkpoint
 * (a saved index), either local or received with a snapshot. Without a usable checkpoint it is rebuilt from all rows,
 * which is slower.
 */
import { existsSync } from "node:fs";
import { messageOf } from "@quorate/base";
import { type Machine, type MachineOptions, MachineRestore } from "@quorate/machine";
import { encodeRevision, type Indexes, readCheckpoint, verifyReceivedIndex } from "@quorate/mvcc";
import { inSlices, type LmdbBackend, moveFile, openFileSource, PinnedPages, prefetch } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { checkpointPath, removeQuietly } from "../member/node-index-checkpoints.ts";

/** This many rows are restored between two reads of the clock. */
const RESTORE_ROWS = 32;

type Options = MachineOptions & { readonly logger?: StructuredLogger };
type Source = { readonly backend: LmdbBackend; readonly pages: PinnedPages; readonly options: Options };

/**
 * Opens the state machine. Nothing writes to the backend meanwhile, so rows are read directly from the pages of its
 * file. That is faster than reading through LMDB, and the pages do not stay mapped.
 * @param received the path of an index checkpoint that may have arrived with a snapshot.
 */
export async function loadMachine(backend: LmdbBackend, options: Options, received?: string): Promise<Machine> {
  const source = { backend, options, pages: new PinnedPages(backend.file, undefined) };
  try {
    const machine = await (received === undefined ? fromOwnCheckpoint(source) : fromReceived(source, received));
    if (machine !== undefined) return machine;
    await prefetch(backend.file, backend.stats.sizeBytes);
    return await inSlices(replay(source, undefined));
  } finally {
    await source.pages.close();
  }
}

async function fromOwnCheckpoint(source: Source): Promise<Machine | undefined> {
  const path = checkpointPath(source.backend.file);
  await removeQuietly(`${path}.tmp`);
  const indexes = await useCheckpoint(source, path, async (loaded) => loaded);
  return indexes && inSlices(replay(source, indexes));
}

/**
 * Opens the state machine with a key index that came with a snapshot. The file is moved next to the backend only after
 * it is verified, because later starts trust the file that they find there.
 */
function fromReceived(source: Source, path: string): Promise<Machine | undefined> {
  return useCheckpoint(source, path, async (indexes) => {
    const machine = await inSlices(replay(source, indexes));
    const { store, lessor } = machine.parts;
    await inSlices(verifyReceivedIndex(store, lessor, source.pages.rowCount("key")));
    await moveFile(path, checkpointPath(source.backend.file));
    return machine;
  });
}

/**
 * Loads a saved key index and passes it to `use`. Returns undefined if the file is missing or unusable. An unusable
 * file is removed.
 */
async function useCheckpoint<T>(
  { backend, options: { logger } }: Source,
  path: string,
  use: (indexes: Indexes) => Promise<T>,
): Promise<T | undefined> {
  if (!existsSync(path)) return undefined;
  try {
    const file = openFileSource(path);
    const indexes = await inSlices(readCheckpoint(file, backend)).finally(file.close);
    const result = await use(indexes);
    logger?.info("loaded index checkpoint", { path, revision: indexes.revision, keys: indexes.keys.size });
    return result;
  } catch (error) {
    logger?.warn("ignored index checkpoint; rebuilding the index", { path, reason: messageOf(error) });
    await removeQuietly(path);
    return undefined;
  }
}

/** Indexes the rows that are newer than `indexes`, or all rows if it is undefined, and returns the state machine. */
function* replay({ backend, pages, options }: Source, indexes: Indexes | undefined): Generator<void, Machine, void> {
  const from = indexes && encodeRevision({ main: indexes.revision + 1, sub: 0 });
  const restore = new MachineRestore(backend, options, pages.scan("key", from), indexes);
  while (!restore.step(RESTORE_ROWS)) yield;
  return restore.machine();
}
