/**
 * Opens a storage so that it yields everything that its replica held, or fails with `Corrupt`.
 *
 * An older snapshot and the log can replace a damaged snapshot that the replica took itself. They cannot replace one
 * that came from the leader: the log then lacks the entries before it, or has uncommitted ones of an earlier leader.
 */
import { EMPTY_BYTES, hasCode } from "@quorate/base";
import { StorageError } from "@quorate/storage";
import type { Identity, OpenStorage, ReplicaStorage, Restored } from "../ports.ts";
import { decodeReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { storedState } from "../snapshots/state-stream.ts";

export const REPLACE_REPLICA: string =
  "remove this member from the cluster, move its folder aside, and add it again under a new id; " +
  "keep the old folder until the member is healthy; if there is no other member, restore a backup";

/**
 * @param check is replaced by a caller that calls `checkState` later.
 */
export async function openIntact(
  open: OpenStorage,
  owner: Identity,
  check: typeof checkState = checkState,
): Promise<ReplicaStorage> {
  const storage = await open(owner);
  const { snapshot } = storage.restored;
  try {
    checkLog(storage.restored, `the storage of replica ${owner.id}`);
    await check(storage);
    return storage;
  } catch (error) {
    await storage.close().catch(() => undefined);
    if (!isUnreadable(error) || snapshot === undefined) throw error;
    const { index } = snapshot.metadata;
    // This storage has ignored the request for an older snapshot.
    if (owner.snapshotBefore !== undefined && index >= owner.snapshotBefore) throw error;
    const older = await openIntact(open, { ...owner, snapshotBefore: index }).catch((other: unknown) =>
      Promise.reject(hasCode(other, "Corrupt") ? error : other),
    );
    owner.logger.warn(`the state of the snapshot at index ${index} cannot be read, so it is rebuilt from the log`);
    return older;
  }
}

/** Returns true if an older snapshot and the log may replace what has caused this error. */
export function isUnreadable(error: unknown): boolean {
  return hasCode(error, "Corrupt") || hasCode(error, "IoFailed");
}

/** Throws `Corrupt` unless the snapshot and the entries hold all that is known to be committed. */
export function checkLog({ snapshot, entries, hardState, skippedSnapshots = [] }: Restored, path: string): void {
  const start = snapshot?.metadata.index ?? 0;
  const corrupt = (problem: string): StorageError =>
    new StorageError("Corrupt", `${path} is damaged: ${problem}; ${REPLACE_REPLICA}`, { path });
  for (const { index, term } of skippedSnapshots)
    if (entries[index - start - 1]?.term !== term)
      throw corrupt(`the snapshot at index ${index} cannot be read, and the log does not have its commands`);
  const gap = entries.findIndex(({ index }, i) => index > start + 1 + i);
  if (gap >= 0) throw corrupt(`its log lacks entry ${start + 1 + gap}`);
  const last = entries.at(-1)?.index ?? start;
  if (hardState.commit > last)
    throw corrupt(`entries up to ${hardState.commit} were committed, but its log ends at ${last}`);
}

/** Reads a separately stored state before the machine does, because a half-restored machine cannot be emptied again. */
export async function checkState({ restored: { snapshot }, states }: ReplicaStorage): Promise<void> {
  if (snapshot === undefined || decodeReplicaSnapshot(snapshot.data ?? EMPTY_BYTES).state !== undefined) return;
  for await (const _chunk of storedState(states, snapshot.metadata.index));
}
