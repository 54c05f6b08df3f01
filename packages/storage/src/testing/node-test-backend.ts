/** An LMDB backend whose commits a test can await. */
import assert from "node:assert/strict";
import { type LmdbBackend, openLmdbBackend } from "../index.ts";

export type Opened = { readonly backend: LmdbBackend; readonly commit: (index: number) => Promise<void> };

export const MAP_BYTES: number = 1024 * 1024 * 1024;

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

/** Commits at the next index. */
export function commit(backend: LmdbBackend): Promise<void> {
  assert.ok(backend.startCommit({ index: backend.committed.index + 1, term: 1 }));
  return backend.flushed();
}
