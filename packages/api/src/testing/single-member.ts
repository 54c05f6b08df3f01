/**
 * An in-memory single-member cluster for tests of services. It applies requests directly to its own state machine, and
 * implements all of `EtcdServer` with a real member's checks. The test controls time, leadership and faults.
 */

import { type AppliedPosition, bytesFromLatin1, MemoryBackend, type Timers } from "@quorate/base";
import { type Caller, NOBODY } from "@quorate/host";
import { encodeContext, type Machine, newMember, type Outcome, openMachine, SimpleTokens } from "@quorate/machine";
import type { FailureCode } from "@quorate/member";
import { WatchableStore } from "@quorate/mvcc";
import {
  type ConfChange,
  ConfChangeType,
  decodePutRequest,
  decodeTxnRequest,
  encodeInternalRaftRequest,
  type InternalRaftRequestBody,
  newConfChange,
  newDeleteRangeRequest,
  newInternalRaftRequest,
  newPutRequest,
  newRequestHeader,
  sizeInternalRaftRequest,
} from "@quorate/proto";
import type { SignedTokens } from "../auth/ports.ts";
import type {
  Confirmed,
  EtcdServer,
  Failed,
  ImageExport,
  LeaderRequest,
  PeerResponse,
  RaftView,
  ServiceLimits,
  Settled,
} from "../etcd-server.ts";

export type SingleMemberOptions = {
  readonly limits?: Partial<ServiceLimits>;
  readonly isLearner?: boolean;
};

/** An image in memory, which remembers how it was read. */
export class LabImage {
  readonly bytes: Uint8Array;
  readonly #chunkBytes: number;
  chunksRead = 0;
  isClosed = false;

  constructor(bytes: Uint8Array, chunkBytes: number) {
    this.bytes = bytes;
    this.#chunkBytes = chunkBytes;
  }

  open(): ImageExport {
    let at = 0;
    return {
      byteLength: this.bytes.length,
      read: (next) =>
        queueMicrotask(() => {
          const chunk = this.bytes.subarray(at, at + this.#chunkBytes);
          at += chunk.length;
          if (chunk.length > 0) this.chunksRead++;
          next(chunk.length === 0 ? undefined : chunk);
        }),
      close: () => {
        this.isClosed = true;
      },
    };
  }
}

const MEMBER_ID = 0x8e9e05c52164694dn;
const CLUSTER_ID = 0xcdf818194e3a8c32n;
const EXTEND_MS = 1_000;
const TOKEN_TTL_MS = 300_000;
const LIMITS: ServiceLimits = {
  maxRequestBytes: 1_572_864,
  maxTxnOps: 128,
  quotaBytes: Number.POSITIVE_INFINITY,
  watchProgressNotifyMs: 600_000,
  strictReconfigCheck: true,
  requestTimeoutMs: 7_000,
  electionTimeoutMs: 1_000,
};

/** Unlike a server's timers, these keep the process alive, because a test has no open socket to do so. */
const REAL_TIMERS: Timers = {
  after: (ms, wake) => cancelling(setTimeout(wake, ms)),
  every: (ms, wake) => cancelling(setInterval(wake, ms)),
  nextTurn: (wake) => {
    const immediate = setImmediate(wake);
    return () => clearImmediate(immediate);
  },
};

export class SingleMember implements EtcdServer {
  isDiskLow = false;
  readonly clusterId: bigint = CLUSTER_ID;
  readonly memberId: bigint = MEMBER_ID;
  readonly version = "3.5.30";
  readonly limits: ServiceLimits;
  readonly backend: MemoryBackend = new MemoryBackend();
  readonly machine: Machine = openMachine(this.backend, { tokens: new SimpleTokens(TOKEN_TTL_MS) });
  readonly watchable: WatchableStore;
  readonly raft: { -readonly [K in keyof RaftView]: RaftView[K] } = {
    term: 2,
    lead: MEMBER_ID,
    isLeader: true,
    commitIndex: 0,
    appliedIndex: 0,
  };
  readonly backendSize: { sizeBytes: number; sizeInUseBytes: number } = { sizeBytes: 20_480, sizeInUseBytes: 16_384 };
  signedTokens: SignedTokens | undefined = undefined;
  readonly timers: Timers = REAL_TIMERS;
  /** Makes the next reads and proposals fail with this code. */
  failure: FailureCode | undefined = undefined;
  /** Holds proposals and confirmations back until `release`. */
  isHeld = false;
  /** Responds to the requests that this member forwards to another leader. */
  leaderAnswers: ((path: string, body: Uint8Array, token?: string) => PeerResponse | undefined) | undefined = undefined;
  /** The proposals made, in order, and their callers. */
  readonly proposed: InternalRaftRequestBody["kind"][] = [];
  readonly callers: Caller[] = [];
  confirmedReads = 0;
  /** What clients get as a backup. */
  image: LabImage = new LabImage(new Uint8Array(20_480), 10_240);
  #nowMs = 0;
  #lastId = 0n;
  #held: (() => void)[] = [];

  constructor({ limits, isLearner = false }: SingleMemberOptions = {}) {
    this.limits = { ...LIMITS, ...limits };
    const { store, lessor } = this.machine.parts;
    this.watchable = new WatchableStore(store);
    this.join(MEMBER_ID, isLearner);
    lessor.promote(EXTEND_MS);
    lessor.advance(0);
  }

  /** Adds a member to the cluster's list. */
  join(id: bigint, isLearner: boolean): void {
    const member = newMember({ id, name: `m${id}`, peerUrls: [`http://127.0.0.1:${id % 1000n}`], isLearner });
    const type = isLearner ? ConfChangeType.ConfChangeAddLearnerNode : ConfChangeType.ConfChangeAddNode;
    this.#applyChange(newConfChange({ type, nodeId: id, context: encodeContext({ member, isPromote: false }) }));
  }

  /** Proposes as another client would, without a call to a service. */
  ask(body: InternalRaftRequestBody): Promise<Settled> {
    return new Promise((resolve) => this.propose(NOBODY, body, resolve));
  }

  put(key: string, value = "", lease = 0n): Promise<Settled> {
    const request = newPutRequest({ key: bytesFromLatin1(key), value: bytesFromLatin1(value), lease });
    return this.ask({ kind: "put", value: request });
  }

  remove(key: string): Promise<Settled> {
    return this.ask({ kind: "deleteRange", value: newDeleteRangeRequest({ key: bytesFromLatin1(key) }) });
  }

  compact(revision: number): Promise<Settled> {
    return this.ask({ kind: "compaction", value: { revision, physical: false } });
  }

  /** Advances the clock, including the clocks of leases and tokens. */
  advance(ms: number): void {
    const { lessor, auth } = this.machine.parts;
    const step = 100;
    for (let left = ms; left > 0; left -= step) {
      this.#nowMs += Math.min(step, left);
      lessor.advance(this.#nowMs);
    }
    auth.tokens?.advance(this.#nowMs);
  }

  /** Advances the clock without telling the lessor, as happens between two steps of a real member. */
  passUnseen(ms: number): void {
    this.#nowMs += ms;
  }

  /** Makes `lead` the leader. 0n means that there is no leader. */
  follow(lead: bigint): void {
    this.raft.lead = lead;
    this.raft.isLeader = lead === MEMBER_ID;
    const { lessor } = this.machine.parts;
    if (this.raft.isLeader) lessor.promote(EXTEND_MS);
    else lessor.demote();
  }

  /** Releases the held proposals and confirmations. */
  release(): void {
    this.isHeld = false;
    const held = this.#held;
    this.#held = [];
    for (const go of held) go();
  }

  now(): number {
    return this.#nowMs;
  }

  nextId(): bigint {
    this.#lastId += 0x1_0001n;
    // Set the top bit, as many real members do, to test that code which needs a positive ID clears it.
    return BigInt.asUintN(64, (1n << 63n) | this.#lastId);
  }

  propose(caller: Caller, body: InternalRaftRequestBody, settle: (settled: Settled) => void): void {
    const request = newInternalRaftRequest({
      header: newRequestHeader({ ID: this.nextId(), username: caller.user, authRevision: caller.authRevision }),
      body,
    });
    const revision = this.machine.parts.store.currentRev;
    if (sizeInternalRaftRequest(request) > this.limits.maxRequestBytes) {
      settle({ kind: "failed", code: "RequestTooLarge", revision });
      return;
    }
    this.proposed.push(body.kind);
    this.callers.push(caller);
    const data = encodeInternalRaftRequest(request);
    this.#run(() => settle(this.#apply(data)));
  }

  proposeTxn(caller: Caller, request: Uint8Array, settle: (settled: Settled) => void): void {
    this.propose(caller, { kind: "txn", value: decodeTxnRequest(request) }, settle);
  }

  proposePut(caller: Caller, request: Uint8Array, settle: (settled: Settled) => void): void {
    this.propose(caller, { kind: "put", value: decodePutRequest(request) }, settle);
  }

  confirmRead(confirmed: Confirmed): void {
    this.confirmedReads++;
    this.#run(() => confirmed(this.failure));
  }

  changeMembership(change: ConfChange, confirmed: Confirmed): void {
    this.#run(() => confirmed(this.failure ?? this.#applyChange(change)));
  }

  moveLeader(target: bigint, confirmed: Confirmed): void {
    this.#run(() => {
      if (this.failure === undefined) this.follow(target);
      confirmed(this.failure);
    });
  }

  whenApplied(_timeoutMs: number, confirmed: Confirmed): void {
    this.#run(() => confirmed(this.failure));
  }

  learnerProgress(id: bigint): { readonly match: number; readonly leaderMatch: number } | undefined {
    if (!this.raft.isLeader || !this.machine.parts.cluster.members.has(id)) return undefined;
    return { match: this.raft.commitIndex, leaderMatch: this.raft.commitIndex };
  }

  activeSince(id: bigint): number | undefined {
    return id === MEMBER_ID ? undefined : 0;
  }

  askLeader({ path, body, token }: LeaderRequest, answer: (answer: PeerResponse | undefined) => void): void {
    this.#run(() => answer(this.raft.lead === 0n ? undefined : this.leaderAnswers?.(path, body, token)));
  }

  defragment(done: () => void, _failed: Failed): void {
    this.#run(done);
  }

  exportImage(done: (image: ImageExport) => void, _failed: Failed): void {
    this.#run(() => done(this.image.open()));
  }

  hashBackend(done: (hashed: { readonly hash: number; readonly at: AppliedPosition }) => void, _failed: Failed): void {
    this.#run(() => done({ hash: 1, at: { index: this.raft.appliedIndex, term: this.raft.term } }));
  }

  #run(go: () => void): void {
    if (this.isHeld) this.#held.push(go);
    else queueMicrotask(go);
  }

  #nextIndex(): number {
    this.raft.commitIndex++;
    this.raft.appliedIndex = this.raft.commitIndex;
    return this.raft.commitIndex;
  }

  #apply(data: Uint8Array): Settled {
    const { store } = this.machine.parts;
    if (this.failure !== undefined) return { kind: "failed", code: this.failure, revision: store.currentRev };
    const { sizeBytes } = this.backendSize;
    const options = { isWanted: () => true, sizeBytes, quotaBytes: this.limits.quotaBytes };
    return settledOf(this.machine.apply({ index: this.#nextIndex(), data }, options).outcome);
  }

  #applyChange(change: ConfChange): FailureCode | undefined {
    const outcome = this.machine.applyConfChange(this.#nextIndex(), change);
    return outcome?.kind === "rejected" ? outcome.code : undefined;
  }
}

function cancelling(timer: NodeJS.Timeout): () => void {
  return () => clearTimeout(timer);
}

function settledOf(outcome: Outcome): Settled {
  if (outcome.kind === "skipped") throw new Error("an entry was applied twice");
  return outcome;
}
