/**
 * What the services need of the member that they speak for. The one implementation is put together in node-server.ts; tests of a
 * service run against that, or against a member in memory. Callbacks are called once, in a later turn or at once.
 */

import type { AppliedPosition, Timers } from "@quorate/base";
import type { Caller, Confirmed } from "@quorate/host";
import type { Machine } from "@quorate/machine";
import type { Settled } from "@quorate/member";
import type { WatchableStore, WatchStreamOptions } from "@quorate/mvcc";
import type { ConfChange, InternalRaftRequestBody } from "@quorate/proto";
import type { SignedTokens } from "./auth/ports.ts";
import type { ServiceObserver } from "./call/service-observer.ts";

export type { Confirmed } from "@quorate/host";
export type { Settled } from "@quorate/member";

/** How long reads hold the event loop, in units of mvcc's budgets, ten of which take about a microsecond. */
export type ReadPace = {
  /** What all reads may do in the turn in which they come; slices have half of it. */
  readonly turnUnits: number;
  /** What one read may do before it is the next one's turn. */
  readonly sliceUnits: number;
};

/** Bounds and switches that requests are judged by. Sizes in bytes, times in milliseconds. */
export type ServiceLimits = {
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** Infinity for none. */
  readonly quotaBytes: number;
  readonly watchProgressNotifyMs: number;
  readonly strictReconfigCheck: boolean;
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
  /** What may wait on one watch stream, where it is not what mvcc has. */
  readonly watchStream?: Partial<WatchStreamOptions>;
  /** Of long reads, where it is not the usual one. */
  readonly readPace?: ReadPace;
};

/** Where raft stands. Live: read it when it is needed. */
export interface RaftView {
  readonly term: number;
  /** 0n for none. */
  readonly lead: bigint;
  readonly isLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
}

/** How far a backend has committed since it was opened. Live: read it when it is needed. */
export interface CommitProgress {
  /** Changes that the next commit to start will hold. */
  readonly bufferedChanges: number;
  readonly startedCommits: number;
  readonly finishedCommits: number;
}

/** A request for the peer port of whoever leads. */
export type LeaderRequest = {
  readonly path: string;
  readonly contentType: string;
  readonly body: Uint8Array;
  /** Of who asked: an etcd that leads judges it again. */
  readonly token?: string | undefined;
};

/** An answer of another member's peer port. */
export type PeerAnswer = { readonly status: number; readonly body: Uint8Array };

/** Told why work could not be done, in the words of who did it. */
export type Failed = (error: unknown) => void;

/** The backend as a file: its exact length, then its bytes at the reader's pace. */
export type ImageExport = {
  readonly byteLength: number;
  /** Calls back once, with the next chunk, or with undefined behind the last. The next one is asked for after that. */
  readonly read: (next: (chunk: Uint8Array | undefined) => void, failed: Failed) => void;
  /** Gives up an image that is not read to its end. */
  readonly close: () => void;
};

export interface EtcdServer {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The version that this member claims, N.N.N. */
  readonly version: string;
  readonly limits: ServiceLimits;
  readonly raft: RaftView;
  /** The machine and its parts: store, lessor, cluster, alarms. Another one after a snapshot was installed: do not keep it. */
  readonly machine: Machine;
  /** Watches; goes on over a snapshot. */
  readonly watchable: WatchableStore;
  /** Replaced together with `machine`. */
  readonly backend: CommitProgress;
  /** Bytes of the backend, in all and in use. */
  readonly backendSize: { readonly sizeBytes: number; readonly sizeInUseBytes: number };
  /** Too little room is left, on the disks of most members, for anything that grows. */
  readonly isDiskLow: boolean;
  /** Whether this member or another voter is near its memory limit, so that requests that add data are refused. */
  readonly isMemoryLow?: boolean;
  /** Undefined where tokens are the simple ones that the machine keeps. */
  readonly signedTokens: SignedTokens | undefined;
  /** Undefined where nothing is measured. */
  readonly observer?: ServiceObserver;
  /** What services wait with: they have no other clock than this and `now`. */
  readonly timers: Timers;
  /** Monotonic milliseconds. */
  now(): number;
  /** A fresh request id (etcd's idutil). */
  nextId(): bigint;
  /** Sends a request through the log. Its bytes are encoded before this returns. */
  propose(caller: Caller, body: InternalRaftRequestBody, settle: (settled: Settled) => void): void;
  /** `propose` for a put that is encoded already, in the form of the codec: what most requests are. The bytes are copied. */
  proposePut(caller: Caller, request: Uint8Array, settle: (settled: Settled) => void): void;
  /** `proposePut` for a transaction. */
  proposeTxn(caller: Caller, request: Uint8Array, settle: (settled: Settled) => void): void;
  /** Calls back once the local store holds everything that was committed when this was called: a linearizable read may go on. */
  confirmRead(confirmed: Confirmed): void;
  /** Sends a change of membership through the log; a change that is refused when it is applied comes back as its code. */
  changeMembership(change: ConfChange, confirmed: Confirmed): void;
  /** Hands leadership over; calls back when the target leads, or with what went wrong. */
  moveLeader(target: bigint, confirmed: Confirmed): void;
  /** Calls back once everything that is committed now, or else everything up to `index`, is applied here, or with `TimeoutWaitAppliedIndex`. */
  whenApplied(timeoutMs: number, confirmed: Confirmed, index?: number): void;
  /** Progress of a learner in the leader's eyes: its match index and the leader's own. Undefined where this member does not lead. */
  learnerProgress(id: bigint): { readonly match: number; readonly leaderMatch: number } | undefined;
  /** When the connection to a peer came up, on the clock of `now`; undefined while there is none. */
  activeSince(id: bigint): number | undefined;
  /** A request to the peer port of the leader; undefined where there is no leader, or it did not answer in time. */
  askLeader(request: LeaderRequest, answer: (answer: PeerAnswer | undefined) => void): void;
  /** Reclaims the backend's free space beside reads and writes. */
  defragment(done: () => void, failed: Failed): void;
  /** The image of one applied index. Reads what is committed by the backend, after a commit of everything applied. */
  exportImage(done: (image: ImageExport) => void, failed: Failed): void;
  /** etcd's hash over all buckets. */
  hashBackend(done: (hashed: { readonly hash: number; readonly at: AppliedPosition }) => void, failed: Failed): void;
}
