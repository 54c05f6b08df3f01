/** Builds a backend from a bbolt file and the changes that follow it. */
import { statSync } from "node:fs";
import { assert, type HostBackend } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import { decodeRevision } from "@quorate/mvcc";
import { type Entry, EntryType } from "@quorate/proto";
import {
  type BackendOrigin,
  isSmallFile,
  type LmdbBackend,
  makeBackendOf,
  mapBytes,
  openLmdbBackend,
} from "@quorate/storage";
import type { RestoreRequest } from "./command.ts";
import type { Reporter } from "./node-saved-file.ts";

/** Replayed changes are committed when they take this much memory. */
const REPLAY_COMMIT_BYTES = 64 * 1024 * 1024;

/** A placeholder raft index and term, for a temporary backend that no member will run on. */
export const NO_POSITION: BackendOrigin["position"] = { index: 0, term: 0, confState: "{}" };

/** Changes that are applied on top of a snapshot. */
export type Replay = {
  /** An estimate of the bytes that the changes add to the backend. */
  readonly bytes: number;
  /** True if `run` writes all keys, including the snapshot's. The import then skips the snapshot's key bucket. */
  readonly writesAllKeys?: boolean;
  /** Applies the changes, and resolves to the resulting revision. It must await `pace` regularly to bound memory. */
  run(backend: HostBackend, pace: () => Promise<void> | undefined): Promise<number>;
};

/** `image` is a bbolt file. */
export type Source = { readonly image: string; readonly replay: Replay | undefined };

type Target = Pick<BackendOrigin, "dir" | "position" | "without"> & Pick<RestoreRequest, "mayBlock">;

/**
 * Imports the snapshot into a new backend and replays the later changes. Then calls `use` with the open backend and its
 * last revision. The most recent writes to the backend are not committed yet.
 */
export async function withReplayed<T>(
  { image, replay }: Source,
  { mayBlock = false, ...origin }: Target,
  progress: Reporter,
  use: (backend: LmdbBackend, revision: number) => Promise<T>,
): Promise<T> {
  const quotaBytes = statSync(image).size + (replay?.bytes ?? 0);
  const isInline = mayBlock && isSmallFile(quotaBytes);
  const { file, lastKey } = await makeBackendOf(image, {
    ...origin,
    without: [...(origin.without ?? []), ...(replay?.writesAllKeys === true ? (["key"] as const) : [])],
    quotaBytes,
    checksKeyRows: true,
    isInline,
    onProgress: ({ readBytes, totalBytes }) => progress.report("importing", readBytes, totalBytes),
  });
  const backend = await openLmdbBackend({ file, mapSizeBytes: mapBytes(quotaBytes), isInline, onFailure: () => {} });
  try {
    const imported = lastKey === undefined ? 0 : decodeRevision(lastKey).main;
    const pace = () => (backend.bufferedBytes >= REPLAY_COMMIT_BYTES ? commit(backend) : undefined);
    return await use(backend, (await replay?.run(backend, pace)) ?? imported);
  } finally {
    await backend.close();
  }
}

/** Commits the buffered writes, and leaves the backend's applied index as it is. */
export async function commit(backend: LmdbBackend): Promise<void> {
  const isStarted = backend.startCommit(backend.committed);
  assert(isStarted, "no other commit is running");
  await backend.flushed();
}

/** Applies entries of the old cluster, except its membership changes. */
export function replayOf(entries: readonly Entry[]): Replay {
  return {
    bytes: entries.reduce((sum, { data }) => sum + (data?.length ?? 0), 0),
    async run(backend, pace) {
      const machine = openMachine(backend);
      const options = { isWanted: () => false, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };
      for (const { type, data } of entries) {
        if (type === EntryType.EntryNormal) machine.apply({ index: machine.appliedIndex + 1, data }, options);
        await pace();
      }
      return machine.parts.store.currentRev;
    },
  };
}
