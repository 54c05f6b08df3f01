/** An LMDB backend whose commits a test can await. */
import assert from "node:assert/strict";
import { type LmdbBackend, openLmdbBackend } from "../index.ts";

export type Opened = { readonly backend: LmdbBackend; readonly commit: (index: number) => Promise<void> };

export const MAP_BYTES: number = 1024 * 1024 * 1024;

/** Jobs on a small file share the writer's thread, and jobs on a large file have their own. */
export const FILE_SIZES = ["small", "large"] as const;

/** A failure of the backend fails the test. */
export async function openAt(file: string, term = 1): Promise<Opened> {
  let finished: (() => void) | undefined;
  const backend = await openLmdbBackend({
    file,
    mapSizeBytes: MAP_BYTES,
    onCommitted: () => finished?.(),
    onFailure: (error) => assert.fail(error),
  });
  const commit = (index: number): Promise<void> =>
    new Promise((resolve) => {
      finished = resolve;
      assert.ok(backend.startCommit({ index, term }));
    });
  return { backend, commit };
}

/** Adds free pages, so that jobs on the file need their own threads. The rows and the applied index stay the same. */
export async function growFile(backend: LmdbBackend): Promise<void> {
  const key = Uint8Array.of(0xff);
  for (const value of [new Uint8Array(9 * 1024 * 1024), undefined]) {
    if (value === undefined) backend.delete("lease", key);
    else backend.put("lease", key, value);
    assert.ok(backend.startCommit(backend.committed));
    await backend.flushed();
  }
}

/** Commits at the next index. */
export function commit(backend: LmdbBackend): Promise<void> {
  assert.ok(backend.startCommit({ index: backend.committed.index + 1, term: 1 }));
  return backend.flushed();
}
