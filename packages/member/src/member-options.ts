/** A member's inputs at its start: options, restored state and ports; and the raft configuration derived from them. */
import type { HostBackend, Logger, Random } from "@quorate/base";
import { type Machine, minLeaseTtlSeconds } from "@quorate/machine";
import type { ConfState, InternalRaftRequestBody } from "@quorate/proto";
import type { Config, MemoryStorage, Peer, TraceLogger } from "@quorate/raft";
import type { AutoCompactionOptions } from "./auto-compaction.ts";
import type { OwnProposal } from "./duties.ts";
import type { RetentionOptions } from "./log-retention.ts";
import type { SnapshotPolicyOptions } from "./snapshots.ts";

/** Entry bytes in one append, and handed out at once to be applied (etcd: maxSizePerMsg). */
const MAX_SIZE_PER_MESSAGE = 1024 * 1024;
const MAX_PROBE_BYTES = 16 * 1024;
const MAX_INFLIGHT_MESSAGES = 512;
/** Bounds what the transport queues for a follower that has stopped reading. */
const MAX_INFLIGHT_BYTES = 64 * 1024 * 1024;
const DEFAULT_SNAPSHOT_BYTES = 32 * 1024 * 1024;
const DEFAULT_MAX_LOG_BYTES = 1024 * 1024 * 1024;
/** How far a follower may lag, in multiples of `snapshotBytes`. */
const MAX_LAG_SNAPSHOTS = 8;
const MAX_UNCOMMITTED_BYTES = 1 << 30;

export type MemberOptions = {
  readonly id: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
  /** The version of etcd that it claims. */
  readonly version?: string;
  /** Milliseconds of a tick, which is a heartbeat interval. */
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly preVote: boolean;
  readonly snapshotCount: number;
  readonly snapshotCatchUpEntries: number;
  /** Bytes of entries that trigger a snapshot; 32 MiB by default. The limits of the in-memory log derive from it. */
  readonly snapshotBytes?: number;
  /** The most memory that the log may take for the sake of a follower; 1 GiB by default. */
  readonly maxLogBytes?: number;
  /** Applied entries before a tail of this size leave memory, and are read from disk. Undefined: all stay. */
  readonly residentLogBytes?: number | undefined;
  readonly maxRequestBytes: number;
  /** Infinity for none. */
  readonly quotaBytes: number;
  /** The backend's batch interval and batch limit. */
  readonly backendBatchMs: number;
  readonly backendBatchLimit: number;
  /** Replaces the batch interval for a small commit that nobody has requested. Undefined: none is deferred. */
  readonly backendDeferMs?: number | undefined;
  readonly autoCompaction: AutoCompactionOptions;
  /** Overrides the apply budget of one step, in mvcc's units. */
  readonly applyBudget?: number;
  /** Rows that a compaction removes before a pause, and the pause (etcd: CompactionBatchLimit, -SleepInterval). */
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
  /** The newest raft snapshot on disk; 0 for none. */
  readonly snapshotIndex: number;
  /** Since the last snapshot the cluster version may have fallen, or a read replica may have come or gone. */
  readonly needsSnapshot?: boolean;
  /** The index of the last applied entry in the replica format that follows the snapshot, or 0. */
  readonly replicaFormatIndex?: number;
  readonly confState: ConfState;
  /** The founding members, if this start bootstraps the cluster. */
  readonly bootstrap: readonly Peer[] | undefined;
};

/** What the member asks of its host while it steps. */
export type MemberPorts<W = never> = {
  /** Bytes of the backend as they count against the quota. */
  readonly backendBytes: () => number;
  /** When the connection to a peer came up, on the clock of `step`; undefined while there is none. */
  readonly activeSince: (id: bigint) => number | undefined;
  /** A clock that also advances during a step. It only ends a slice of a compaction that waits for the disk. */
  readonly now?: () => number;
  /** For metrics only: they must not affect the member, or throw. */
  readonly figures?: MemberFigures;
  /** For the audit log: a waiter for the result of a proposal of the member itself. */
  readonly ownWaiter?: (proposal: OwnProposal) => W | undefined;
};

/** Notified of work, so that the host can time it. */
export interface MemberFigures {
  /** A run of committed entries is about to be applied; `applied` follows, unless the member crashes. */
  applying(): void;
  /** One request of that run. @param failure the code of its error, if it had one. */
  requestApplied?(kind: InternalRaftRequestBody["kind"], failure: string | undefined): void;
  applied(entries: number): void;
  /** A compaction has removed everything. */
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

/** @param applied the last entry that the machine holds. */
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
