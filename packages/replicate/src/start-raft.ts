/**
 * How a member's raft starts from what its storage holds: the log in memory, the settings of raft, and whether its
 * cluster is new.
 */
import { assert, type Logger, Prng, type TracePoints } from "@quorate/base";
import { type HardState, newHardState, type Snapshot } from "@quorate/proto";
import { type Config, MemoryStorage, type Node, type NodeDeps, restartNode, startNode } from "@quorate/raft";
import type { Restored } from "./ports.ts";

export const ELECTION_TICKS = 10;
const HEARTBEAT_TICKS = 1;
const MAX_SIZE_PER_MESSAGE = 1024 * 1024;
/** Applied at once, before others get their turn. */
const MAX_APPLIED_BYTES = 256 * 1024;
const MAX_INFLIGHT_MESSAGES = 512;
const MAX_UNCOMMITTED_BYTES = 1 << 30;

export type RaftOptions = {
  readonly id: bigint;
  /** The members that a new cluster begins with; for one that joins, those it may meet. */
  readonly firstMembers: ReadonlyMap<bigint, string>;
  /** It was added to a cluster that runs, and learns everything from that. */
  readonly isJoining: boolean;
  /** 8 random bytes that name this run: what it asked for is never mixed up with what an earlier run asked for. */
  readonly origin: Uint8Array;
  /** False for a loop that calls `advance`. Default: true. */
  readonly asyncStorageWrites?: boolean;
  readonly logger: Logger;
  readonly trace: TracePoints;
};

/** Unlike `isNew`, this also holds after a first start that failed before it saved anything. */
export function isEmpty({ snapshot, hardState, entries }: Restored): boolean {
  return snapshot === undefined && hardState.term === 0 && entries.length === 0;
}

/** The log back in memory: snapshot, HardState, entries. etcd's example calls it replayWAL. */
export function replayLog({ snapshot, hardState, entries }: Restored): MemoryStorage {
  const log = new MemoryStorage();
  log.save({
    // The state machine has its data.
    snapshot: snapshot && { ...snapshot, data: undefined },
    hardState: withKnownCommit(hardState, snapshot),
    entries,
  });
  return log;
}

export function startRaft(options: RaftOptions, restored: Restored, log: MemoryStorage, deps: NodeDeps): Node {
  const { id, firstMembers, isJoining, origin, logger, trace } = options;
  const config: Config = {
    id,
    electionTick: ELECTION_TICKS,
    heartbeatTick: HEARTBEAT_TICKS,
    storage: log,
    asyncStorageWrites: options.asyncStorageWrites ?? true,
    applied: restored.snapshot?.metadata.index ?? 0,
    maxSizePerMsg: MAX_SIZE_PER_MESSAGE,
    maxCommittedSizePerReady: MAX_APPLIED_BYTES,
    maxInflightMsgs: MAX_INFLIGHT_MESSAGES,
    maxUncommittedEntriesSize: MAX_UNCOMMITTED_BYTES,
    checkQuorum: true,
    preVote: true,
    commitInVoteRequests: true,
    logger,
    trace,
    random: new Prng(`${id}:${origin.join()}`),
  };
  if (!isEmpty(restored) || isJoining) return restartNode(config, deps);
  const peers = [...firstMembers].map(([peer, url]) => ({ id: peer, context: new TextEncoder().encode(url) }));
  return startNode(config, peers, deps);
}

/** A snapshot is proof of what is committed, also where the HardState that said so was not synced. */
function withKnownCommit(hardState: HardState, snapshot: Snapshot | undefined): HardState {
  const index = snapshot?.metadata.index ?? 0;
  if (hardState.commit >= index) return hardState;
  assert(snapshot !== undefined, "a commit index behind a snapshot needs one");
  return newHardState({ ...hardState, commit: index, term: Math.max(hardState.term, snapshot.metadata.term) });
}
