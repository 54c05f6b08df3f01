/**
 * Waits until the backend has committed a compaction's deletions. Before that commit the deletions are not durable, and
 * the backend's size in use does not reflect them.
 */
import type { EtcdServer } from "../etcd-server.ts";

const POLL_MS = 10;

/** Calls `done` when the compaction at `revision` is committed, or the call has ended. */
export function awaitPhysicalCompaction(
  server: EtcdServer,
  revision: number,
  call: { readonly isFinished: boolean },
  done: () => void,
): void {
  let { backend } = server;
  /**
   * The number of the backend commit that completes the compaction. It is undefined while rows remain to be deleted.
   */
  let commit: number | undefined;
  const poll = (): void => {
    // Installing a snapshot replaces the backend, and the new backend has its own compaction and commit numbers.
    if (server.backend !== backend) commit = undefined;
    backend = server.backend;
    if (server.machine.parts.store.finishedCompactRev >= revision)
      commit ??= backend.startedCommits + (backend.bufferedChanges > 0 ? 1 : 0);
    if (call.isFinished || (commit !== undefined && backend.finishedCommits >= commit)) done();
    else server.timers.after(POLL_MS, poll);
  };
  poll();
}
