/** `restoreReplica` and `recoverReplica`, on Node's clock and event loop. */
import { nodeHost } from "./node-host.ts";
import type { RecoverOptions, RestoreOptions } from "./offline.ts";
import { recover } from "./recover.ts";
import type { SnapshotPoint } from "./replica.ts";
import { restore } from "./restore.ts";

/**
 * Fills the empty storage of one member of a new cluster from a backup. The cluster continues from the backup's index,
 * and knows its command ids. Resolves once the data is on stable storage.
 */
export function restoreReplica(options: RestoreOptions): Promise<SnapshotPoint> {
  return restore(options, nodeHost);
}

/**
 * Makes a new cluster of one replica from the whole log of a survivor, after a quorum is lost for good. Commands that
 * did not reach the survivor are lost, even acknowledged ones. Stop all old replicas first, and never start them on
 * their old storage: they could still form a quorum of their own.
 */
export function recoverReplica<Result, Command = Uint8Array>(
  options: RecoverOptions<Result, Command>,
): Promise<SnapshotPoint> {
  return recover(options, nodeHost);
}
