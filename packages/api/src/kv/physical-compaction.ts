/**
 * Waits until the backend has committed a compaction's deletions. Before that commit the deletions are not durable, and
 * the backend's size in use does not reflect them.
 */
import type { EtcdServer } from "../etcd-server.ts";

/** The delay between polls grows, so that a short compaction is noticed early and a long one causes few polls. */
const POLL = { firstMs: 1, growth: 1.1, maxMs: 10 } as const;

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
  let delayMs: number = POLL.firstMs;
  const poll = (): void => {
    // Installing a snapshot replaces the backend, and the new backend has its own compaction and commit numbers.
    if (server.backend !== backend) commit = undefined;
    backend = server.backend;
    if (commit === undefined && server.machine.parts.store.finishedCompactRev >= revision) {
      commit = backend.startedCommits + (backend.bufferedChanges > 0 ? 1 : 0);
      if (commit > backend.startedCommits) backend.expediteCommit();
    }
    if (call.isFinished || (commit !== undefined && backend.finishedCommits >= commit)) return done();
    server.timers.after(Math.floor(delayMs), poll);
    delayMs = Math.min(POLL.maxMs, delayMs * POLL.growth);
  };
  poll();
}
