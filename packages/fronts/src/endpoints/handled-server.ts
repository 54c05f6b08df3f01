/**
 * What the HTTP handlers need from the server. IDs are bigints. Failures are codes, which the handlers turn into
 * messages. Every operation has a deadline, so its callback is always called, and exactly once. The callback may run
 * synchronously.
 */
import type { DigestReport, MemberStatus, RepairHttpRequest, RepairHttpResponse, SpaceReport } from "@quorate/control";
import type { Handler } from "@quorate/http";
import { type ClusterMember, MACHINE_ERROR_TEXTS } from "@quorate/machine";
import { type FailureCode, MEMBER_ERROR_TEXTS } from "@quorate/member";
import type { LeaseBatchRequest, ReportedMember } from "@quorate/proto";
import type { PeerProgressReport } from "@quorate/raftkit";

export type Alarm = { readonly memberId: bigint; readonly alarm: string };

/** Receives undefined if the read succeeded. */
export type ReadDone = (failure: FailureCode | undefined) => void;

export type HashedRevision = {
  /** The store's revision now. */
  readonly revision: number;
  readonly hash: number;
  /** -1 before the first compaction. */
  readonly compactRevision: number;
  /** Undefined if the server advertises etcd 3.5, which lacks this field. */
  readonly hashRevision: number | undefined;
};

export type HashResult =
  | { readonly kind: "hashed"; readonly hashed: HashedRevision }
  | { readonly kind: "failed"; readonly code: FailureCode };

export type RenewResult = { readonly kind: "renewed"; readonly ttlSeconds: number } | LeaseFailure;

export type TimeToLiveResult =
  | {
      readonly kind: "alive";
      readonly ttlSeconds: number;
      readonly grantedSeconds: number;
      readonly keys: readonly Uint8Array[];
    }
  | LeaseFailure;

/** `late`: the committed entries were not applied within a second. `demoted`: this member is not the leader. */
export type LeaseFailure = { readonly kind: "missing" | "late" | "demoted" };

export type PromoteResult = { readonly kind: "promoted" } | { readonly kind: "failed"; readonly code: FailureCode };

export type DowngradeResult =
  { readonly kind: "read"; readonly isEnabled: boolean } | { readonly kind: "failed"; readonly code: FailureCode };

/** Raft's status, for /debug/vars. `raftState` is StateLeader, StateFollower and so on. */
export type RaftStatus = {
  readonly id: bigint;
  readonly term: number;
  readonly vote: bigint;
  readonly commit: number;
  readonly lead: bigint;
  readonly raftState: string;
  readonly applied: number;
  /** Empty unless this member is the leader. */
  readonly progress: ReadonlyMap<bigint, { readonly match: number; readonly next: number; readonly state: string }>;
  readonly leadTransferee: bigint;
};

export interface EndpointSource {
  readonly clusterId: bigint;
  /** The etcd version that the server advertises, as N.N.N. */
  readonly serverVersion: string;
  readonly commandLine: readonly string[];
  /** Returns the cluster version as N.N.N, or undefined until the members have agreed on a version. */
  clusterVersion(): string | undefined;
  /** The storage version, as N.N.N. Undefined unless the server advertises etcd 3.6 or later. */
  storageVersion(): string | undefined;
  hasLeader(): boolean;
  /**
   * Calls `done` when the current election has finished or is overdue. Without an election, it calls `done` at once.
   */
  afterElection?(done: () => void): void;
  /** Returns false for a read replica, which is a raft learner but does serve clients. */
  isLearner(): boolean;
  /**
   * Returns true until a new member has applied the raft entry that added it to the cluster. Until then, the member
   * does not know whether it is a learner.
   */
  isJoining?(): boolean;
  /** Returns true while the member refuses key requests because its data may be outdated. */
  isCatchingUp?(): boolean;
  /** Set only with --audit-strict, which makes the member refuse changes while it cannot write its audit log. */
  readonly strictAudit?:
    | { isRefusing(): boolean; peerAcceptsWrites(done: (accepts: boolean) => void): void }
    | undefined;
  alarms(): readonly Alarm[];
  /** The directory whose disk is low on space, if any. */
  shortDisk?(): string | undefined;
  /**
   * Returns true while disk space is so low that the member either rejects requests that grow the store, or sends its
   * clients to other members.
   */
  isRoomShort?(): boolean;
  /** Returns the status that peers poll, to learn of memory pressure and to coordinate automatic defragmentation. */
  memberStatus?(): MemberStatus;
  /** The report from which the leader decides whether it can disarm the NOSPACE alarm. */
  spaceReport?(): SpaceReport;
  digestReport?(): DigestReport;
  /** Serves the peer endpoints with which members coordinate the repair of a damaged backend. */
  serveRepair?(request: RepairHttpRequest): RepairHttpResponse | undefined;
  /** Serves the peer endpoint at which members compare history IDs, to detect data from before a restore. */
  serveHistory?(request: RepairHttpRequest, respond: (response: RepairHttpResponse) => void): void;
  /** All members, by id. */
  members(): readonly ClusterMember[];
  raftStatus(): RaftStatus;
  /** A read of the local store, as root. */
  serializableRead(done: ReadDone): void;
  linearizableRead(done: ReadDone): void;
  /** The text of /metrics. */
  metricsText(): string;
  /**
   * Promotes a learner to a voter.
   * @param token the caller's auth token, from the Authorization header.
   */
  promote(id: bigint, token: string | undefined, done: (result: PromoteResult) => void): void;
  /** Hashes the store at `revision`, or at the current revision if `revision` is not positive. */
  hashKv(revision: number, done: (result: HashResult) => void): void;
  renewLease(id: bigint, done: (result: RenewResult) => void): void;
  /** Renews the leases of a batch, and returns the TTLs for its response. */
  renewLeases(batch: LeaseBatchRequest, done: (ttls: number[]) => void): void;
  leaseTimeToLive(id: bigint, wantsKeys: boolean, done: (result: TimeToLiveResult) => void): void;
  /** Returns what the peer `id` has acknowledged to this member since this member started. */
  progressReportOn(id: bigint): PeerProgressReport;
  /** Returns a short report of this member's state, for `quorate status`. */
  ownState?(): ReportedMember;
  /** Serves the reports that other members fetch from this member to show in the dashboard. */
  readonly inspect?: Handler;
  downgradeEnabled(done: (result: DowngradeResult) => void): void;
}

const TEXTS: Readonly<Record<FailureCode, string>> = { ...MACHINE_ERROR_TEXTS, ...MEMBER_ERROR_TEXTS };

/** etcd's message for a failure. */
export function failureText(code: FailureCode): string {
  return TEXTS[code];
}
