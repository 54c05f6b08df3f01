/**
 * What the services need from their member. The server has the one implementation; tests use that or an in-memory
 * member. Callbacks are called once, synchronously or later.
 */

import type { AppliedPosition, Timers } from "@quorate/base";
import type { Caller, Confirmed } from "@quorate/host";
import type { Machine } from "@quorate/machine";
import type { Settled } from "@quorate/member";
import type { WatchableStore, WatchStreamOptions } from "@quorate/mvcc";
import type { ConfChange, HistoryCopy, InternalRaftRequestBody } from "@quorate/proto";
import type { SignedTokens } from "./auth/ports.ts";
import type { ServiceObserver } from "./call/service-observer.ts";

export type { Confirmed } from "@quorate/host";
export type { Settled } from "@quorate/member";

/** How long reads hold the event loop, in units of mvcc's budgets, ten of which take about a microsecond. */
export type ReadPace = {
  /** The budget of all new reads in a turn. Slices of long reads get half as much. */
  readonly turnUnits: number;
  /** The budget of one slice of a read. */
  readonly sliceUnits: number;
};

/** The limits and options that apply to requests. Sizes are in bytes, times in milliseconds. */
export type ServiceLimits = {
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** Infinity for none. */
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
  /** 0n for none. */
  readonly lead: bigint;
  readonly isLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
}

/** A live view of the history that the member holds. Every bootstrap, restore and forced cluster begins another. */
export interface HistoryView {
  /** 0n if it has none, as in a cluster with members of etcd or an earlier release. */
  readonly id: bigint;
  /** It has no ID yet, but expects one as soon as it has a quorum. */
  readonly isPending: boolean;
  /** It began with a bootstrap. */
  readonly hasStartedEmpty?: boolean;
  /** An upgrade drew the ID for data that was not restored. */
  readonly isContinued?: boolean;
  /** The member has no leader, and another history has taken over from its own, so its keys are outdated. */
  readonly isSuperseded?: boolean;
  /** It began with a restore or a forced cluster. */
  readonly copy?: HistoryCopy | undefined;
}

/** Whether a member serves clients. */
export type ServingState =
  /** It does not know yet whether its data is current. Connections and calls wait. */
  | "starting"
  /** It has found no leader since its start, and serves what it has. */
  | "leaderless"
  /** It accepts connections, but calls for data wait until it has applied a read index. */
  | "waiting"
  | "serving"
  /** It needs a while to catch up, and sends its clients to other members. */
  | "behind";

/** How far a backend has committed since it was opened. Live: read it when it is needed. */
export interface CommitProgress {
  /** Changes that the next commit to start will hold. */
  readonly bufferedChanges: number;
  readonly startedCommits: number;
  readonly finishedCommits: number;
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

/** The backend as a file: its exact length, then its bytes at the reader's pace. */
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
  /** A member without it always serves. */
  readonly serving?: { readonly state: ServingState; readonly forwardsRenewals?: boolean };
  /** The state machine: store, lessor, cluster and alarms. Installing a snapshot replaces it, so do not keep it. */
  readonly machine: Machine;
  /** The watches, which survive the installation of a snapshot. */
  readonly watchable: WatchableStore;
  /** Replaced together with `machine`. */
  readonly backend: CommitProgress;
  /** Bytes of the backend, in all and in use. */
  readonly backendSize: { readonly sizeBytes: number; readonly sizeInUseBytes: number };
  /** Most members have too little disk space for requests that grow the store. */
  readonly isDiskLow: boolean;
  /** Whether this member or another voter is near its memory limit, so that requests that add data are refused. */
  readonly isMemoryLow?: boolean;
  /** Undefined if tokens are the simple ones that the machine keeps. */
  readonly signedTokens: SignedTokens | undefined;
  /** Undefined if nothing is measured. */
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
   * Waits until `index`, or else the current commit index, is applied here. May fail with `TimeoutWaitAppliedIndex`.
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
  /** A read has failed, and the member must stop. Without this method the error is thrown. */
  fail?(error: unknown): void;
  /** Maintenance has failed. If the cause is damage, the member may repair itself. */
  noteFailure?(error: unknown): void;
  /** Reclaims the backend's free space beside reads and writes. */
  defragment(done: () => void, failed: Failed): void;
  /** The image of one applied index. Reads what is committed by the backend, after a commit of everything applied. */
  exportImage(done: (image: ImageExport) => void, failed: Failed): void;
  /** etcd's hash over all buckets. */
  hashBackend(done: (hashed: { readonly hash: number; readonly at: AppliedPosition }) => void, failed: Failed): void;
}
