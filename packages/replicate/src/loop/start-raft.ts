/** Starts or restarts a member's raft node from its storage, and holds raft's settings. */

import { assert, type Logger, Prng, type TracePoints } from "@quorate/base";
import { type HardState, newHardState, type Snapshot } from "@quorate/proto";
import { type Config, type MemoryStorage, type Node, type NodeDeps, restartNode, startNode } from "@quorate/raft";
import { commitInLog } from "@quorate/raftkit";
import type { Limits } from "../limits.ts";
import type { Restored } from "../ports.ts";
import { SizedLog } from "./sized-log.ts";

export const ELECTION_TICKS = 10;
const HEARTBEAT_TICKS = 1;

export type RaftOptions = {
  readonly id: bigint;
  /** The first members of a new cluster; for a joining member, the peers that it may contact. */
  readonly firstMembers: ReadonlyMap<bigint, string>;
  /** The member was added to a running cluster, and gets its configuration from the leader. */
  readonly isJoining: boolean;
  /** 8 random bytes that are new at each start, so that requests from before a restart cannot be taken for new ones. */
  readonly runId: Uint8Array;
  /** Set this to false if the Ready loop saves each Ready itself and then calls `advance`. Default: true. */
  readonly asyncStorageWrites?: boolean;
  readonly logger: Logger;
  readonly trace: TracePoints;
};

/**
 * Returns true if the storage has no raft state. A storage can be empty although `isNew` is false, because its first
 * start may have failed before raft saved anything.
 */
export function isEmpty({ snapshot, hardState, entries }: Restored): boolean {
  return snapshot === undefined && hardState.term === 0 && entries.length === 0;
}

/** Loads the snapshot, HardState and entries into memory, like replayWAL in etcd's raftexample. */
export function replayLog({ snapshot, hardState, entries }: Restored): SizedLog {
  const log = new SizedLog();
  log.save({
    // The in-memory log needs only the snapshot's metadata. The data goes to the state machine.
    snapshot: snapshot && { ...snapshot, data: undefined },
    hardState: withKnownCommit({ ...hardState, commit: commitInLog({ hardState, entries }) }, snapshot),
    entries,
  });
  return log;
}

export function startRaft(
  options: RaftOptions & { readonly limits: Limits; readonly applied: number },
  restored: Restored,
  log: MemoryStorage,
  deps: NodeDeps,
): Node {
  const { id, firstMembers, isJoining, runId, logger, trace, limits, applied } = options;
  const config: Config = {
    id,
    electionTick: ELECTION_TICKS,
    heartbeatTick: HEARTBEAT_TICKS,
    storage: log,
    asyncStorageWrites: options.asyncStorageWrites ?? true,
    applied,
    maxSizePerMsg: limits.messageBytes,
    maxCommittedSizePerReady: limits.appliedBytes,
    maxInflightMsgs: limits.inflightMessages,
    maxUncommittedEntriesSize: limits.uncommittedBytes,
    checkQuorum: true,
    preVote: true,
    commitInVoteRequests: true,
    protectsLastVoter: true,
    maxProbeBytes: limits.probeBytes,
    logger,
    trace,
    random: new Prng(`${id}:${runId.join()}`),
  };
  if (!isEmpty(restored) || isJoining) return restartNode(config, deps);
  const peers = [...firstMembers].map(([peer, url]) => ({ id: peer, context: new TextEncoder().encode(url) }));
  return startNode(config, peers, deps);
}

/** A snapshot proves that its index is committed, even if the HardState with that commit index was not synced. */
function withKnownCommit(hardState: HardState, snapshot: Snapshot | undefined): HardState {
  const index = snapshot?.metadata.index ?? 0;
  if (hardState.commit >= index) return hardState;
  assert(snapshot !== undefined, "a commit index behind a snapshot needs one");
  return newHardState({ ...hardState, commit: index, term: Math.max(hardState.term, snapshot.metadata.term) });
}
