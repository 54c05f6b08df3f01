/** Streams a backup of a running replica, from a snapshot that has every acknowledged command. */
import { EMPTY_BYTES, type Logger } from "@quorate/base";
import type { Snapshot } from "@quorate/proto";
import { ReplicaError } from "../errors.ts";
import type { Host } from "../ports.ts";
import type { BackupOptions, CallOptions } from "../replica.ts";
import { aborted } from "../running/call-errors.ts";
import type { RaftMember } from "../running/raft-member.ts";
import { decodeReplicaSnapshot, encodeReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { readSavedState, type SavedStates } from "../snapshots/snapshot-sender.ts";
import { continued, oneChunk } from "../snapshots/state-stream.ts";
import { encodeBackup } from "./backup-format.ts";

export type BackupSource = {
  /** Checks that the call can begin, and returns its options. It is called when the first chunk is requested. */
  readonly begin: () => BackupOptions;
  readonly read: (options: CallOptions) => Promise<void>;
  readonly takeSnapshot: (options: CallOptions) => Promise<Snapshot>;
  readonly member: RaftMember;
  readonly saved: SavedStates;
  readonly cluster: string;
  readonly host: Host;
  readonly logger: Logger | undefined;
};

export async function* takeBackup(source: BackupSource): AsyncGenerator<Uint8Array> {
  const { member, saved, cluster, host, logger } = source;
  const { signal, timeoutMs, local } = source.begin();
  const startMs = host.now();
  if (!local) await source.read({ signal, timeoutMs }).catch(adviseLocalCopy);
  const remainingMs = timeoutMs && Math.max(1, startMs + timeoutMs - host.now());
  const { data, metadata } = await source.takeSnapshot({ signal, timeoutMs: remainingMs });
  const { index } = metadata;
  const diverged = member.peers.divergences.list().map((divergence) => divergence.member);
  if (diverged.length > 0)
    logger?.warn(`this backup may have a wrong state: its replica has diverged from member ${diverged.join(", ")}`);
  const parts = decodeReplicaSnapshot(data ?? EMPTY_BYTES);
  const id = host.newRandomId().toHex();
  const term = member.status()?.hardState.term ?? metadata.term;
  const state = parts.state === undefined ? readSavedState(saved, index) : oneChunk(parts.state);
  try {
    const chunks = encodeBackup(
      {
        header: { id, cluster, index, term },
        data: encodeReplicaSnapshot({ ...parts, state: undefined }),
        // Read the first chunk now, to open the state's file before a newer snapshot can delete it.
        state: continued(state, await state.next()),
      },
      host.limits.blockBytes,
    );
    for await (const chunk of chunks) {
      if (signal?.aborted) throw aborted(signal.reason);
      yield chunk;
    }
  } finally {
    await state.return(undefined);
  }
}

function adviseLocalCopy(error: ReplicaError): never {
  if (error.code === "Aborted" || error.code === "Stopped") throw error;
  const advice = "backup({ local: true }) gives this replica's own copy, which may lack acknowledged commands";
  throw new ReplicaError(error.code, `${error.message}; ${advice}`, error);
}
