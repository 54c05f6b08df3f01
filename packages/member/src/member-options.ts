/** A member's options, restored state and callbacks, and the raft configuration that is derived from them. */
import type { HostBackend, Logger, Random } from "@quorate/base";
import { type Machine, minLeaseTtlSeconds } from "@quorate/machine";
import type { ConfState, InternalRaftRequestBody } from "@quorate/proto";
import type { Config, MemoryStorage, Peer, TraceLogger } from "@quorate/raft";
import type { AutoCompactionOptions } from "./upkeep/auto-compaction.ts";
import type { OwnProposal } from "./upkeep/duties.ts";
import type { RetentionOptions } from "./upkeep/log-retention.ts";
import type { SnapshotPolicyOptions } from "./upkeep/snapshots.ts";

/** The size limit of the entries in one MsgApp, and in one batch to apply (etcd: maxSizePerMsg). */
const MAX_SIZE_PER_MESSAGE = 1024 * 1024;
const MAX_PROBE_BYTES = 16 * 1024;
const MAX_INFLIGHT_MESSAGES = 512;
/** Bounds what the transport queues for a follower that has stopped reading. */
const MAX_INFLIGHT_BYTES = 64 * 1024 * 1024;
const DEFAULT_SNAPSHOT_BYTES = 32 * 1024 * 1024;
const DEFAULT_MAX_LOG_BYTES = 1024 * 1024 * 1024;
/** How far a follower may lag, in multiples of `snapshotBytes`. */
const MAX_LAG_SNAPSHOTS = 8;
/** While the leader has this many bytes of uncommitted entries, further proposals fail with `ProposalDropped`. */
const MAX_UNCOMMITTED_BYTES = 1 << 30;

export type MemberOptions = {
  readonly id: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
  /** The version of etcd that this member reports. */
  readonly version?: string;
  /** Milliseconds of a tick, which is a heartbeat interval. */
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly preVote: boolean;
  readonly snapshotCount: number;
  readonly snapshotCatchUpEntries: number;
  /** Bytes of entries that trigger a snapshot; 32 MiB by default. The limits of the in-memory log derive from it. */
  readonly snapshotBytes?: number;
  /** The most bytes of log that the leader keeps for a lagging follower; 1 GiB by default. */
  readonly maxLogBytes?: number;
  /**
   * How many bytes at the end of the log stay in memory. Older applied entries are read from disk when needed. If this
   * is undefined, the whole log stays in memory.
   */
  readonly residentLogBytes?: number | undefined;
  readonly maxRequestBytes: number;
  /** The most memory that the KeyValues in the response to a write may take. By default there is no limit. */
  readonly maxResponseBytes?: number | undefined;
  /** The backend quota, or Infinity if there is no quota. */
  readonly quotaBytes: number;
  /** The backend commits after this interval, or once it has buffered `backendBatchLimit` changes. */
  readonly backendBatchMs: number;
  readonly backendBatchLimit: number;
  /**
   * A small commit that nobody has requested waits this long instead of `backendBatchMs`. If this is undefined, no
   * commit is deferred.
   */
  readonly backendDeferMs?: number | undefined;
  readonly autoCompaction: AutoCompactionOptions;
  /** Overrides how much one `Member.step` may apply, in mvcc's work units. */
  readonly applyBudget?: number;
  /**
   * A compaction handles this many rows per batch, and pauses for `compactionPauseMs` between batches (etcd:
   * CompactionBatchLimit and CompactionSleepInterval).
   */
  readonly compactionBatchRows: number;
  readonly compactionPauseMs: number;
  /** Milliseconds since 1970 at the start of the process: for request ids only. */
  readonly startedAtMs: number;
  readonly random: Random;
  readonly logger?: Logger;
  /** Receives raft's state changes. */
  readonly raftTrace?: TraceLogger;
};

/** A member's state at its start. */
export type MemberStart = {
  /** What the log on disk held: HardState, snapshot position, entries. */
  readonly log: MemoryStorage;
  readonly machine: Machine;
  readonly backend: HostBackend;
  /** The index of the newest raft snapshot on disk, or 0 if there is no snapshot. */
  readonly snapshotIndex: number;
  /**
   * Whether to take a snapshot at once. It is set if the log after the last snapshot may contain entries that etcd must
   * not replay: a downgrade of the cluster version, or the addition or removal of a read replica.
   */
  readonly needsSnapshot?: boolean;
  /**
   * The index of the last applied membership entry in Quorate's own format for read replicas, which etcd cannot apply.
   * It is 0 if no such entry follows the snapshot.
   */
  readonly replicaFormatIndex?: number;
  readonly confState: ConfState;
  /** The founding members, if this start bootstraps the cluster. */
  readonly bootstrap: readonly Peer[] | undefined;
};

/** Callbacks into the server or the simulator, which the member calls during `Member.step`. */
export type MemberPorts<W = never> = {
  /** Returns the size of the backend that is compared with the quota. */
  readonly backendBytes: () => number;
  /**
   * Returns when the connection to a peer was established, or undefined if the peer is disconnected. The time uses the
   * same clock as `Member.step`.
   */
  readonly activeSince: (id: bigint) => number | undefined;
  /**
   * Returns the current time, so that a compaction can measure how long it has run within one `Member.step`. Nothing
   * else uses this clock.
   */
  readonly now?: () => number;
  /** Callbacks for metrics. They must not affect the member, or throw. */
  readonly figures?: MemberFigures;
  /** Lets the audit log observe the member's own proposals. The returned waiter receives the proposal's result. */
  readonly ownWaiter?: (proposal: OwnProposal) => W | undefined;
};

/** Callbacks through which the host measures the member's work. */
export interface MemberFigures {
  /** Called before committed entries are applied. `applied` is called afterwards, unless the member crashes. */
  applying(): void;
  /**
   * Called for each request that is applied between `applying` and `applied`.
   * @param failure the error code, if the request failed.
   */
  requestApplied?(kind: InternalRaftRequestBody["kind"], failure: string | undefined): void;
  applied(entries: number): void;
  /** Called when a compaction has finished, with its duration. */
  compacted(milliseconds: number): void;
}

/** How long a request may take: five seconds and two election timeouts, as etcd. */
export function requestTimeoutMs({ electionTicks, tickMs }: Pick<MemberOptions, "electionTicks" | "tickMs">): number {
  return 5_000 + 2 * electionTicks * tickMs;
}

/** The shortest TTL of a lease at these options. */
export function minLeaseTtl({ electionTicks, tickMs }: Pick<MemberOptions, "electionTicks" | "tickMs">): number {
  return minLeaseTtlSeconds(electionTicks, tickMs);
}

/** When a snapshot is due, and how much of the log stays in memory. */
export function logLimits(options: MemberOptions): SnapshotPolicyOptions & Omit<RetentionOptions, "backendBytes"> {
  const { snapshotCount, snapshotCatchUpEntries: catchUpEntries, snapshotBytes = DEFAULT_SNAPSHOT_BYTES } = options;
  const { maxLogBytes = DEFAULT_MAX_LOG_BYTES } = options;
  const maxLagBytes = Math.min(MAX_LAG_SNAPSHOTS * snapshotBytes, maxLogBytes);
  return { snapshotCount, snapshotBytes, catchUpEntries, catchUpBytes: snapshotBytes, maxLagBytes, maxLogBytes };
}

/** @param applied the index of the last entry that the state machine has applied. */
export function raftConfig(options: MemberOptions, storage: MemoryStorage, applied: number): Config {
  return {
    id: options.id,
    electionTick: options.electionTicks,
    heartbeatTick: 1,
    storage,
    applied,
    asyncStorageWrites: true,
    maxSizePerMsg: MAX_SIZE_PER_MESSAGE,
    maxInflightMsgs: MAX_INFLIGHT_MESSAGES,
    maxInflightBytes: MAX_INFLIGHT_BYTES,
    maxUncommittedEntriesSize: MAX_UNCOMMITTED_BYTES,
    checkQuorum: true,
    commitInVoteRequests: true,
    protectsLastVoter: true,
    maxProbeBytes: MAX_PROBE_BYTES,
    preVote: options.preVote,
    random: options.random,
    ...(options.logger === undefined ? {} : { logger: options.logger }),
    ...(options.raftTrace === undefined ? {} : { traceLogger: options.raftTrace }),
  };
}
