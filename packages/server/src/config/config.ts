/**
 * A member's validated configuration, with derived values filled in. Fields have etcd's names, times are in
 * milliseconds, sizes are in bytes, and Infinity means no limit.
 */

import type { RepairMode } from "@quorate/control";
import type { MemberUrl, TlsConfig } from "@quorate/flags";
import type { LogOptions } from "@quorate/telemetry";
import type { AuditConfig } from "../audit/audit-config.ts";
import type { Discovery, RemoteCluster } from "../discovery/discovery.ts";
import type { LimitsConfig } from "../limits/limits-config.ts";
import type { AuthConfig } from "./auth.ts";
import type { FeatureGates } from "./feature-gates.ts";

export type AutoCompaction =
  | { readonly mode: "off" }
  | { readonly mode: "periodic"; readonly retentionMs: number }
  | { readonly mode: "revision"; readonly retentionRevisions: number };

/** Where traces are sent, and how calls are sampled. */
export type TracingConfig = {
  readonly collector: MemberUrl;
  readonly serviceName: string;
  /** "" for none. */
  readonly instanceId: string;
  /** For calls that carry no sampling decision. */
  readonly samplesPerMillion: number;
};

/** The cluster that a member without data joins. */
export type JoinConfig = RemoteCluster & {
  readonly replaces: boolean;
  /** The learner of another join is removed once it has been dead for this long. */
  readonly learnerTimeoutMs: number;
  /** Whether it bootstraps `initialCluster` instead, if none of those members has data. */
  readonly mayBootstrap: boolean;
};

/** The backup that the initial members restore if all of them are empty. */
export type RestoreConfig = {
  /** A folder, or s3://BUCKET/PREFIX. */
  readonly location: string;
  /** An age identity. */
  readonly identityFile: string | undefined;
};

export type Config = {
  readonly name: string;
  readonly dataDir: string;
  /** Undefined: inside the data directory. */
  readonly walDir: string | undefined;
  readonly snapshotCount: number;
  readonly snapshotCatchupEntries: number;
  /** Also the length of a tick. */
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly initialElectionTickAdvance: boolean;
  /** Sets of URLs are sorted by text. */
  readonly listenPeerUrls: readonly MemberUrl[];
  readonly listenClientUrls: readonly MemberUrl[];
  /** If not empty, HTTP is served here instead of at `listenClientUrls`. */
  readonly listenClientHttpUrls: readonly MemberUrl[];
  readonly listenMetricsUrls: readonly MemberUrl[];
  readonly maxSnapshots: number;
  readonly maxWals: number;
  readonly quotaBackendBytes: number;
  readonly backendBatchIntervalMs: number;
  /** How long a small commit may wait instead. Undefined if none may. */
  readonly backendDeferMs: number | undefined;
  readonly backendBatchLimit: number;
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly maxConcurrentStreams: number;
  readonly grpcKeepaliveMinTimeMs: number;
  /** 0: no pings. */
  readonly grpcKeepaliveIntervalMs: number;
  /** 0: no pings. */
  readonly grpcKeepaliveTimeoutMs: number;
  readonly raftReadTimeoutMs: number;
  readonly raftWriteTimeoutMs: number;
  readonly featureGates: FeatureGates;
  readonly initialAdvertisePeerUrls: readonly MemberUrl[];
  /** By member name. May be empty: a member that has started before does not need it. */
  readonly initialCluster: ReadonlyMap<string, readonly MemberUrl[]>;
  readonly initialClusterState: "new" | "existing";
  readonly initialClusterToken: string;
  /** Replaces `initialCluster` as the source of a new cluster's members. */
  readonly discovery?: Discovery;
  readonly join?: JoinConfig;
  readonly restore?: RestoreConfig;
  readonly advertiseClientUrls: readonly MemberUrl[];
  readonly strictReconfigCheck: boolean;
  readonly preVote: boolean;
  readonly autoCompaction: AutoCompaction;
  /** For the https URLs among the client and metrics listeners. */
  readonly clientTls: TlsConfig | undefined;
  readonly peerTls: TlsConfig | undefined;
  readonly peerSkipClientSanVerification: boolean;
  readonly auth: AuthConfig;
  /** Origins, or a lone "*" or "" for all. */
  readonly cors: readonly string[];
  /** Host names. An empty list or "*" allows all. */
  readonly hostWhitelist: readonly string[];
  readonly metrics: "basic" | "extensive";
  /** The JSON gateway. */
  readonly enableGrpcGateway: boolean;
  /** The pages at /ui/. */
  readonly dashboard: "on" | "read-only" | "off";
  /** /debug/pprof/. */
  readonly enablePprof: boolean;
  /** Undefined: nothing is traced. */
  readonly tracing?: TracingConfig;
  readonly log: LogOptions;
  /** Absent without --audit-log. */
  readonly audit?: AuditConfig;
  readonly warningUnaryRequestDurationMs: number;
  readonly warningApplyDurationMs: number;
  readonly compactionBatchLimit: number;
  readonly compactionSleepIntervalMs: number;
  /** The interval of periodic corruption checks; 0 disables them. */
  readonly corruptCheckTimeMs: number;
  /** The interval at which compaction hashes are compared, if CompactHashCheck is enabled. */
  readonly compactHashCheckTimeMs: number;
  /** "full" if InitialCorruptCheck was set explicitly: the start then waits for the check however long it takes. */
  readonly initialCorruptCheck: "off" | "quick" | "full";
  readonly watchProgressNotifyIntervalMs: number;
  /** 0: no defragmentation on boot. */
  readonly bootstrapDefragThresholdMegabytes: number;
  /** On unless false. */
  readonly autoDefrag?: boolean;
  /** On unless false. */
  readonly autoLeaderTransfer?: boolean;
  /** Absent: 0. */
  readonly leaderPriority?: number;
  /** On unless false. */
  readonly autoDisarmNospace?: boolean;
  /** Absent: "all". */
  readonly autoRepair?: RepairMode;
  /** When `member/snap/db` is written. Absent: "stop". */
  readonly etcdCopy?: "stop" | "continuous";
  /** 0 or absent: the limit of the container or machine. Below 0: no memory guard. */
  readonly memoryLimitBytes?: number;
  /** Absent without `--limits`. */
  readonly limits?: LimitsConfig;
  readonly maxLearners: number;
  readonly forceNewCluster: boolean;
  readonly forceNewClusterIgnoresQuorum?: boolean;
  /** `initialAdvertisePeerUrls` were set explicitly. */
  readonly hasGivenPeerUrls?: boolean;
  /** The etcd version (N.N.N) that this member reports. Undefined: the cluster version. */
  readonly advertiseVersion: string | undefined;
};
