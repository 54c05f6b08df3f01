/**
 * A member's configuration after every rule: what was given, what was derived, checked. Fields carry etcd's names, times are
 * milliseconds, sizes are bytes, and Infinity is "no limit".
 */

import type { MemberUrl, TlsConfig } from "@quorate/flags";
import type { LogOptions } from "@quorate/telemetry";
import type { Discovery } from "../discovery/discovery.ts";
import type { AuthConfig } from "./auth.ts";
import type { FeatureGates } from "./feature-gates.ts";

export type AutoCompaction =
  | { readonly mode: "off" }
  | { readonly mode: "periodic"; readonly retentionMs: number }
  | { readonly mode: "revision"; readonly retentionRevisions: number };

/** Where traces go, and of which calls. */
export type TracingConfig = {
  readonly collector: MemberUrl;
  readonly serviceName: string;
  /** "" for none. */
  readonly instanceId: string;
  /** Of calls whose callers do not say whether they are traced. */
  readonly samplesPerMillion: number;
};

export type Config = {
  readonly name: string;
  readonly dataDir: string;
  /** Undefined: below the data directory. */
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
  /** Not empty: HTTP is served here and no longer at `listenClientUrls`. */
  readonly listenClientHttpUrls: readonly MemberUrl[];
  readonly listenMetricsUrls: readonly MemberUrl[];
  readonly maxSnapshots: number;
  readonly maxWals: number;
  readonly quotaBackendBytes: number;
  readonly backendBatchIntervalMs: number;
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
  /** By member name. May be empty: a member that has started before needs none. */
  readonly initialCluster: ReadonlyMap<string, readonly MemberUrl[]>;
  readonly initialClusterState: "new" | "existing";
  readonly initialClusterToken: string;
  /** Who tells the members of a new cluster, in the place of `initialCluster`. */
  readonly discovery?: Discovery;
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
  /** Host names; empty, or with "*" among them, for all. */
  readonly hostWhitelist: readonly string[];
  readonly metrics: "basic" | "extensive";
  /** The JSON gateway. */
  readonly enableGrpcGateway: boolean;
  /** /debug/pprof/. */
  readonly enablePprof: boolean;
  /** Undefined: nothing is traced. */
  readonly tracing?: TracingConfig;
  readonly log: LogOptions;
  readonly warningUnaryRequestDurationMs: number;
  readonly warningApplyDurationMs: number;
  readonly compactionBatchLimit: number;
  readonly compactionSleepIntervalMs: number;
  /** Between two checks for corruption; 0 for none. */
  readonly corruptCheckTimeMs: number;
  /** Between two comparisons of the hashes that compactions have left, where the gate CompactHashCheck is on. */
  readonly compactHashCheckTimeMs: number;
  /** Where the gate InitialCorruptCheck was asked for, a start waits for the comparison whatever it takes. */
  readonly initialCorruptCheck: "off" | "quick" | "full";
  readonly watchProgressNotifyIntervalMs: number;
  /** 0: no defragmentation on boot. */
  readonly bootstrapDefragThresholdMegabytes: number;
  /** On unless false. */
  readonly autoDefrag?: boolean;
  /** 0 or absent: the limit of the container or machine. Below 0: no memory guard. */
  readonly memoryLimitBytes?: number;
  readonly maxLearners: number;
  readonly forceNewCluster: boolean;
  /** `initialAdvertisePeerUrls` were given, and are not the default. */
  readonly hasGivenPeerUrls?: boolean;
  /** N.N.N, the version of etcd that this member claims to be; undefined: the one that its cluster speaks. */
  readonly advertiseVersion: string | undefined;
};
