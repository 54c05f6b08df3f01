/**
 * The interface through which the services use their member. The server package implements it, and tests may use an
 * in-memory member instead. Each callback is called once, either synchronously or later.
 */

import type { AppliedPosition, Timers } from "@quorate/base";
import type { Caller, Confirmed } from "@quorate/host";
import type { Machine } from "@quorate/machine";
import type { Settled } from "@quorate/member";
import type { WatchableStore, WatchStreamOptions } from "@quorate/mvcc";
import type { ConfChange, HistoryCopy, InternalRaftRequestBody } from "@quorate/proto";
import type { SignedTokens } from "./auth/ports.ts";
import type { ServiceObserver } from "./call/service-observer.ts";
import type { ClientMemory } from "./client-memory/client-memory.ts";

export type { Confirmed } from "@quorate/host";
export type { Settled } from "@quorate/member";

/** Limits how long reads may block the event loop. The unit is that of mvcc's budgets: about 0.1 microseconds. */
export type ReadPace = {
  /**
   * The work that all reads together may do in one turn of the event loop. Reads that were left over from earlier turns
   * may use half of this budget.
   */
  readonly turnUnits: number;
  /** The work that one read may do before it yields to other reads. */
  readonly sliceUnits: number;
  /** The size from which a read's unfinished response counts as large. */
  readonly largeBytes?: number;
  /** The size from which a response is sent in parts, and that of such a part. */
  readonly partBytes?: number;
};

/** The limits and options that apply to requests. Sizes are in bytes, times in milliseconds. */
export type ServiceLimits = {
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** The backend quota, or Infinity if there is no quota. */
  readonly quotaBytes: number;
  readonly watchProgressNotifyMs: number;
  readonly strictReconfigCheck: boolean;
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
  /** Overrides mvcc's limits for one watch stream. */
  readonly watchStream?: Partial<WatchStreamOptions>;
  /** Overrides the pace of long reads. */
  readonly readPace?: ReadPace;
};

/** A live view of raft's state: read it when it is needed. */
export interface RaftView {
  readonly term: number;
  /** The leader's ID, or 0n if no leader is known. */
  readonly lead: bigint;
  readonly isLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
}

/**
 * A live view of the member's history. A history is the life of a cluster's data since its bootstrap, its last restore
 * or its last --force-new-cluster.
 */
export interface HistoryView {
  /** The history ID, or 0n if there is none, as when some members run etcd or an earlier release. */
  readonly id: bigint;
  /** Whether the member has no history ID yet, but expects to get it as soon as there is a quorum. */
  readonly isPending: boolean;
  /** Whether the history began with the bootstrap of an empty cluster. */
  readonly hasStartedEmpty?: boolean;
  /** Whether the ID was generated during an upgrade, for existing data that was not restored. */
  readonly isContinued?: boolean;
  /** True if the member has no leader, and its data predates the cluster's last restore or --force-new-cluster. */
  readonly isSuperseded?: boolean;
  /** Set if the history began with a restore or with --force-new-cluster. */
  readonly copy?: HistoryCopy | undefined;
}

/** Whether a member serves clients. */
export type ServingState =
  /** The member does not know yet whether its data is current. Connections and calls wait. */
  | "starting"
  /** The member has found no leader since it started, and serves its local data. */
  | "leaderless"
  /** The member accepts connections, but calls for data wait until it has applied up to a read index. */
  | "waiting"
  | "serving"
  /** The member needs a while to catch up, and sends its clients to other members. */
  | "behind";

/** A live view of the commits that a backend has made since it was opened. */
export interface CommitProgress {
  /** The number of buffered changes, which the next commit will include. */
  readonly bufferedChanges: number;
  readonly startedCommits: number;
  readonly finishedCommits: number;
  /** Starts the next commit as soon as possible. Without this call, a small commit is deferred for seconds. */
  expediteCommit(): void;
}

/** A request to the leader's peer port. */
export type LeaderRequest = {
  readonly path: string;
  readonly contentType: string;
  readonly body: Uint8Array;
  /** The caller's token, which an etcd leader checks again. */
  readonly token?: string | undefined;
};

/** A response of another member's peer port. */
export type PeerResponse = { readonly status: number; readonly body: Uint8Array };

/** Receives the error of a failed operation. */
export type Failed = (error: unknown) => void;

/** An export of the backend as a file. The exact length is known in advance, and the bytes are read on demand. */
export type ImageExport = {
  readonly byteLength: number;
  /** Calls back once with the next chunk, or with undefined after the last. Only one read may be pending. */
  readonly read: (next: (chunk: Uint8Array | undefined) => void, failed: Failed) => void;
  /** Releases an image that was not read to its end. */
  readonly close: () => void;
};

export interface EtcdServer {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The version that this member claims, N.N.N. */
  readonly version: string;
  readonly limits: ServiceLimits;
  readonly raft: RaftView;
  readonly history?: HistoryView | undefined;
  /** Whether the member serves clients now. If this field is absent, the member always serves. */
  readonly serving?: { readonly state: ServingState; readonly forwardsRenewals?: boolean };
  /** The state machine: store, lessor, cluster and alarms. Installing a snapshot replaces it, so do not keep it. */
  readonly machine: Machine;
  /** The watches, which survive the installation of a snapshot. */
  readonly watchable: WatchableStore;
  /** The budget for what clients hold open. Without it, nothing is counted. */
  readonly clientMemory?: ClientMemory | undefined;
  /** The backend's commit counters. Installing a snapshot replaces this object, so do not keep it. */
  readonly backend: CommitProgress;
  /** The backend's total size, and the part of it that is in use. */
  readonly backendSize: { readonly sizeBytes: number; readonly sizeInUseBytes: number };
  /** Whether requests that grow the store are refused for lack of disk space. */
  readonly isDiskLow: boolean;
  /** Whether this member or another voter is near its memory limit, so that requests that add data are refused. */
  readonly isMemoryLow?: boolean;
  /** Signs and verifies JWTs. It is undefined if the member uses etcd's simple tokens. */
  readonly signedTokens: SignedTokens | undefined;
  /** Receives events for metrics. It is undefined if no metrics are collected. */
  readonly observer?: ServiceObserver;
  /** The services' timers. They have no clock besides these and `now`. */
  readonly timers: Timers;
  /** Monotonic milliseconds. */
  now(): number;
  /** A fresh request id (etcd's idutil). */
  nextId(): bigint;
  /** Sends a request through the log. Its bytes are encoded before this returns. */
  propose(caller: Caller, body: InternalRaftRequestBody, settle: (settled: Settled) => void): void;
  /** `propose` for a put that is already in its canonical encoding, as most requests are. The bytes are copied. */
  proposePut(caller: Caller, request: Uint8Array, settle: (settled: Settled) => void): void;
  /** `proposePut` for a transaction. */
  proposeTxn(caller: Caller, request: Uint8Array, settle: (settled: Settled) => void): void;
  /** For linearizable reads: calls back once the local store has everything committed before the call. */
  confirmRead(confirmed: Confirmed): void;
  /** Proposes a membership change. If it is rejected on apply, the callback receives the error code. */
  changeMembership(change: ConfChange, confirmed: Confirmed): void;
  /** Transfers leadership. Calls back when the target is the leader, or with the error. */
  moveLeader(target: bigint, confirmed: Confirmed): void;
  /**
   * Waits until this member has applied `index`, which defaults to the current commit index. The wait may fail with
   * `TimeoutWaitAppliedIndex`.
   */
  whenApplied(timeoutMs: number, confirmed: Confirmed, index?: number): void;
  /** A learner's match index and the leader's own. Undefined unless this member is the leader. */
  learnerProgress(id: bigint): { readonly match: number; readonly leaderMatch: number } | undefined;
  /** When the connection to a peer came up, on the clock of `now`; undefined while there is none. */
  activeSince(id: bigint): number | undefined;
  /** Sends a request to the leader's peer port. The response is undefined if there is no leader, or on a timeout. */
  askLeader(request: LeaderRequest, done: (response: PeerResponse | undefined) => void): void;
  /** Requests a peer's status from its peer port. The response is undefined if the peer does not respond. */
  requestStatus?(id: bigint, done: (response: PeerResponse | undefined) => void): void;
  /** Stops the member after a failed read. If this method is absent, the services throw the error instead. */
  fail?(error: unknown): void;
  /** Reports the error of a maintenance operation. If the backend is damaged, the member may repair itself. */
  noteFailure?(error: unknown): void;
  /** Reclaims the backend's free space while reads and writes continue. */
  defragment(done: () => void, failed: Failed): void;
  /** Commits everything that was applied, and then exports an image of the backend at that applied index. */
  exportImage(done: (image: ImageExport) => void, failed: Failed): void;
  /** etcd's hash over all buckets. */
  hashBackend(done: (hashed: { readonly hash: number; readonly at: AppliedPosition }) => void, failed: Failed): void;
}
