/** `restoreReplica` and `recoverReplica`, on Node's clock and event loop. */
import { nodeHost } from "../node-host.ts";
import type { RecoverOptions, RecoveryReport, RestoreOptions } from "../offline.ts";
import type { SnapshotPoint } from "../replica.ts";
import { recover } from "./recover.ts";
import { restore } from "./restore.ts";

/**
 * Restores a backup into the empty storage of one member of a new cluster. The cluster continues from the backup's
 * index, and remembers the backup's command ids. Resolves once the data is on stable storage.
 */
export function restoreReplica(options: RestoreOptions): Promise<SnapshotPoint> {
  return restore(options, nodeHost);
}

/**
 * Recovers from the permanent loss of a quorum. It creates a single-replica cluster from the whole log of a surviving
 * replica. Commands that did not reach the survivor are lost, even if they were acknowledged. Stop all old replicas
 * first, and never start them on their old storage: they could still form a quorum of their own.
 */
export function recoverReplica<Result, Command = Uint8Array>(
  options: RecoverOptions<Result, Command>,
): Promise<RecoveryReport> {
  return recover(options, nodeHost);
}
