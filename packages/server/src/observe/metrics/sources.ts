/** The values that a scrape reads from the server. All are synchronous and come from memory. */
import type { HistoryKeeper, LeaderPolicy, MemoryLevel, MemorySample, RepairStatus, Stall } from "@quorate/control";
import type { CertificateSample } from "./certificate-families.ts";
import type { LimitsStats } from "./limit-families.ts";

export type AuditStats = {
  readonly written: number;
  readonly dropped: number;
  readonly isBlocked: boolean;
  readonly isRefusing: boolean;
};

export type PeerSample = {
  readonly id: bigint;
  readonly isActive: boolean;
  /** The transport's counters for this peer. */
  readonly stats: {
    readonly sentBytes: number;
    readonly receivedBytes: number;
    readonly dropped: number;
    readonly sendFailures: number;
  };
};

export type FeatureGate = { readonly name: string; readonly stage: string; readonly isEnabled: boolean };

export interface MetricsSources {
  readonly memberId: bigint;
  /** The etcd version that the server reports, as major.minor.patch. */
  readonly serverVersion: string;
  /** The cluster version as major.minor, or undefined until the cluster has decided on it. */
  clusterVersion(): string | undefined;
  features(): readonly FeatureGate[];

  hasLeader(): boolean;
  isLeader(): boolean;
  isLearner(): boolean;
  /** Lists the cluster's read replicas. Only the leader knows their lag, in entries. */
  replicas(): readonly { readonly id: bigint; readonly name: string; readonly lag: number | undefined }[];
  appliedIndex(): number;
  committedIndex(): number;
  /** The end of the stored log. */
  lastEntry(): { readonly term: number; readonly index: number };
  pendingProposals(): number;
  isOutOfFiles(): boolean;
  problems(): readonly { readonly kind: string }[];
  uncleanStops(): number;
  stall(): Stall | undefined;
  /** Alarm names as in the API: NOSPACE, CORRUPT. */
  alarms(): readonly { readonly memberId: bigint; readonly alarm: string }[];
  authRevision(): number;

  /** The effective quota, after the default is applied. */
  quotaBytes(): number;
  /** Free space on the fullest disk that this member writes to; undefined before the first check. */
  diskFreeBytes(): number | undefined;
  control(): ControlStats;
  isCatchingUp(): boolean;
  leadership(): LeadershipStats;
  /** Undefined without --limits. */
  readonly limits?: (() => LimitsStats) | undefined;
  /** Undefined without an audit policy. */
  readonly isPolicyValid?: (() => boolean) | undefined;
  repairs(): RepairStatus;
  history(): HistoryStats;
  /** Undefined without an audit log. */
  readonly audit?: (() => AuditStats) | undefined;
  /** Undefined without TLS. */
  readonly certificates?: (() => readonly CertificateSample[]) | undefined;
  backendSizeBytes(): number;
  backendSizeInUseBytes(): number;
  openReadTransactions(): number;

  currentRevision(): number;
  compactRevision(): number;
  keyCount(): number;

  watchStreams(): number;
  watchers(): number;
  /** Watchers that are behind the store. */
  slowWatchers(): number;
  /** Events waiting for a full watch stream. */
  pendingEvents(): number;

  /** Every member but this one. */
  peers(): readonly PeerSample[];
  /** The members that have left the cluster. */
  removedIds(): Iterable<bigint>;
}

export type HistoryStats = Pick<HistoryKeeper, "isSuperseded" | "label">;

export type LeadershipStats = Pick<LeaderPolicy, "slowness" | "counts" | "priority">;

export type ControlStats = {
  readonly memory: MemorySample;
  readonly indexBytes: number;
  readonly raftLogBytes: number;
  readonly level: MemoryLevel;
  readonly isRefusing: boolean;
  readonly needsRetention: boolean;
  readonly autoDefrags: { readonly succeeded: number; readonly failed: number };
};
