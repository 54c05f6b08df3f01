/** Carries out the writes of --force-new-cluster on a member's opened WAL and backend. */
import { assert, unreachable } from "@quorate/base";
import { type ForcedMember, type ForcedWrite, forcedHistory, forceNewCluster } from "@quorate/control";
import type { DataDir, DurableStorage, LmdbBackend } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { wasForcedHere } from "../data-dir/node-forced-marker.ts";
import { newHistoryId, writeHistoryRecord } from "../data-dir/node-history-file.ts";

export type ForceOptions = Pick<ForcedMember, "peerUrls" | "keepsRevisions">;

type Opened = {
  readonly id: bigint;
  readonly storage: DurableStorage;
  readonly state: ForcedMember["state"] & { readonly backend: LmdbBackend };
};

/** The member must be closed and opened again afterwards. */
export async function forceMember(
  { id, storage, state }: Opened,
  options: ForceOptions,
  { dir, logger }: { readonly dir: DataDir; readonly logger: StructuredLogger },
): Promise<void> {
  // A forced cluster gets a new history ID, which sets it apart from the old cluster. Write that ID first, so that a
  // crash cannot leave the changed log with the old ID.
  await writeHistoryRecord(dir, forcedHistory(newHistoryId(), new Date().toISOString()));
  const log = { ...storage.restored, snapshot: storage.restored.snapshot?.metadata };
  const wasForced = wasForcedHere(dir);
  const writes = forceNewCluster({ ...options, id, log, state, wasForced, wallMs: Date.now() });
  let next = writes.next();
  for (; !next.done; next = writes.next()) await write(next.value, storage, state.backend);
  const { index, revision, raisedTo } = next.value;
  logger.warn(`forcing a new cluster of this member alone at index ${index}`);
  if (raisedTo === undefined) logger.warn(`keeping the revision ${revision}`);
  else logger.warn(`raised the revision from ${revision} to ${raisedTo}, and compacted it`);
}

function write(one: ForcedWrite, storage: DurableStorage, backend: LmdbBackend): Promise<void> {
  switch (one.kind) {
    case "append":
      return storage.save(one.hardState, one.entries, true);
    case "commitBackend":
      assert(backend.startCommit(one.applied), "no other commit is running");
      return backend.flushed();
    case "snapshot":
      return storage.saveSnapshot(one.snapshot);
    default:
      return unreachable(one);
  }
}
