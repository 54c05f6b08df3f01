/**
 * One member of a raft group. Both this library and raftexample use it. The member connects raft to the log, the
 * transport and the peers. It drives the ticks, campaigns early when the leader's process has exited, and shuts its
 * parts down in the right order. The application decides what committed entries mean.
 */
import { type Cancel, EMPTY_BYTES, messageOf } from "@quorate/base";
import { type ConfState, type Message, MessageType } from "@quorate/proto";
import { NONE, type Node, RaftError, type Ready, type Status } from "@quorate/raft";
import { Succession } from "@quorate/raftkit";
import { ReplicaError } from "../errors.ts";
import { Intake } from "../loop/intake.ts";
import { LinearizableReads } from "../loop/linearizable-reads.ts";
import { encodeReadContext, readNumberOf } from "../loop/read-context.ts";
import type { ReadyLoop, ReadyLoopDeps, StartPoint } from "../loop/ready-loop.ts";
import type { SizedLog } from "../loop/sized-log.ts";
import { isEmpty, type RaftOptions, replayLog, startRaft } from "../loop/start-raft.ts";
import { type Members, newMembers, votersOf } from "../members.ts";
import { Addresses } from "../membership/addresses.ts";
import { CallerCheck } from "../membership/caller-check.ts";
import { LeaderCheck } from "../membership/leader-check.ts";
import { LeaderHold } from "../membership/leader-hold.ts";
import { LeaderTransfers } from "../membership/leader-transfers.ts";
import { MemberDuties } from "../membership/member-duties.ts";
import { PendingChanges } from "../membership/pending-changes.ts";
import { RecentMembers } from "../membership/recent-members.ts";
import { firstMembersIn, listOf } from "../peers/admission/first-members.ts";
import type { Evidence } from "../peers/divergence/divergences.ts";
import { savedFirstMembersOf } from "../peers/peer-store.ts";
import { PeerView } from "../peers/peer-view.ts";
import { mark } from "../peers/status.ts";
import type { Host, ReplicaStorage, ReplicaTransport } from "../ports.ts";
import type { ReplicaEnd } from "../replica.ts";

export type RaftMemberOptions = RaftOptions & {
  readonly tickMs: number;
  /** The timeout of reads and membership changes. */
  readonly timeoutMs: number;
  readonly snapshotCount: number;
  readonly catchUpEntries?: number;
};

/** The loop that handles raft's Readys. Only a loop that overlaps several Readys needs the optional parts. */
type Loop = Pick<ReadyLoop, "serveReady" | "isLeader" | "appliedIndex" | "stop"> &
  Partial<Pick<ReadyLoop, "takesReady" | "tick" | "transferEnded" | "allowance">>;

/** The state machine on top of the log. */
export type Application<L extends Loop = Loop> = {
  /** The membership, which `RaftMember` keeps up to date. */
  readonly members: Members;
  /** The version of the state machine, which is reported to peers. */
  readonly version?: number;
  /** True if commands need a codec. This is recorded for a recovery. */
  readonly usesCodec?: boolean;
  /** Returns the restore id from the last loaded snapshot. Only a restored or recovered cluster has such an id. */
  readonly restoreId?: () => string | undefined;
  /** Creates the loop that handles Readys and applies committed entries. */
  readonly createLoop: (deps: Omit<ReadyLoopDeps, "publish">, start: StartPoint) => L;
  /** Serializes the current members and state. Entries that are applied after the call must not affect the result. */
  readonly getSnapshot: (index: number) => Promise<Uint8Array>;
  /** Restores a snapshot. It must replace the members synchronously, but may return a promise for the state. */
  readonly recover: (data: Uint8Array, index: number) => unknown;
  /** If the state of a clean stop was kept, this takes the place of the first `recover`, and returns that point. */
  readonly resume?: () => Loaded | undefined;
  /** Sends a snapshot whose state is stored separately. A rejection counts as a failed transfer. */
  readonly sendSnapshot?: (message: Message) => Promise<void>;
  /** Called when the leader changes; 0 means none. */
  readonly onLeader?: (id: bigint) => void;
  readonly tick?: () => void;
  /** Retries or fails the requests that are due. Called after each tick, and when the members have been confirmed. */
  readonly expire: () => void;
  /** Fails all pending requests; resolves once their callers are notified. */
  readonly stop: () => Promise<void>;
  /** The last step before the storage is closed. Nothing is applied any more. */
  readonly suspend?: (onOverdue: (call: Promise<void>) => void) => Promise<void>;
};

/** The state with which a member starts. */
export type Loaded = {
  readonly index: number;
  readonly confState: ConfState;
  readonly evidence: Evidence;
  /** A promise, if the state is not complete yet. */
  readonly loading: unknown;
};

export type RaftMemberParts<L extends Loop> = {
  readonly host: Host;
  readonly storage: ReplicaStorage;
  readonly transport: ReplicaTransport;
  readonly application: Application<L>;
};

export class RaftMember<L extends Loop = Loop> {
  readonly #ended = Promise.withResolvers<ReplicaEnd>();
  readonly ended: Promise<ReplicaEnd> = this.#ended.promise;
  readonly node: Node;
  readonly changes: PendingChanges;
  readonly reads: LinearizableReads;
  readonly recentMembers: RecentMembers;
  readonly transfers: LeaderTransfers;
  readonly hold: LeaderHold;
  readonly peers: PeerView;
  readonly addresses: Addresses;
  readonly log: SizedLog;
  readonly loop: L;
  readonly #options: RaftMemberOptions;
  readonly #parts: RaftMemberParts<L>;
  readonly #callerCheck: CallerCheck;
  readonly #leaderCheck: LeaderCheck;
  readonly #duties: MemberDuties;
  readonly #intake = new Intake(
    () => this.loop.allowance ?? Number.POSITIVE_INFINITY,
    (message) => this.#step(message),
  );
  readonly #succession = new Succession();
  readonly #firstMembers: Members;
  readonly #restoring: Promise<void> | undefined;
  readonly #timers: Cancel[] = [];
  #leader = NONE;
  #end: ReplicaEnd | undefined;
  #hasFailed = false;

  constructor(options: RaftMemberOptions, parts: RaftMemberParts<L>) {
    this.#options = options;
    this.#parts = parts;
    const { id, firstMembers, timeoutMs, runId, tickMs, logger } = options;
    const { host, storage, application, transport } = parts;
    const { now } = host;
    this.changes = new PendingChanges({
      now,
      timeoutMs,
      runId,
      propose: ({ change }) => this.#leaderCheck.propose(change),
      admit: (change, requestedAt) => this.#callerCheck.admit(change, requestedAt),
    });
    this.reads = new LinearizableReads({ now, timeoutMs, readIndex: (context) => this.#readIndex(context) });
    this.recentMembers = new RecentMembers({
      now,
      read: () => this.reads.confirm(),
      onConfirmed: () => this.#guard(() => this.#expire()),
    });
    const { restored } = storage;
    const { snapshot } = restored;
    const log = replayLog(restored);
    this.log = log;
    const { members } = application;
    this.#firstMembers = { ...newMembers(), urls: new Map(firstMembers) };
    const { index, confState, evidence, loading } = this.#load(log);
    // Report that index as applied. Otherwise reads would wait for a later entry, which may never come.
    if (loading instanceof Promise) this.#restoring = loading.then(() => this.reads.applied(index));
    else this.reads.applied(index);
    this.peers = this.#createPeerView(log);
    this.peers.divergences.begin(evidence);
    const transfer = (to: bigint): void => this.node.transferLeadership(to);
    const appliedIndex = (): number => this.appliedIndex;
    const view = { members, peers: this.peers, recentMembers: this.recentMembers, appliedIndex, transfer, now, tickMs };
    this.addresses = new Addresses({ id, configured: firstMembers, members, transport, logger });
    // The transport may throw here, and nothing would stop a node that had already started.
    this.addresses.update();
    this.#callerCheck = new CallerCheck({ ...view, id, addresses: this.addresses, leader: () => this.#leader });
    this.transfers = new LeaderTransfers(view);
    this.hold = new LeaderHold({ id, tickMs, now, send: (message) => transport.send([message]) });
    this.node = startRaft({ ...options, limits: host.limits, applied: index }, restored, log, {
      schedule: (turn) => host.nextTurn(() => this.#guard(turn)),
      onReady: (ready) => this.#serveReady(ready),
      takesReady: () => this.loop.takesReady !== false && !this.peers.isFounding,
      onRefused: (error) => {
        // The leader's commit index is beyond this member's log, so entries that this member acknowledged are lost.
        // Stop, because it must not vote or acknowledge any more.
        if (error.code === "CommitOutOfRange") this.#fail(error);
      },
    });
    this.#leaderCheck = this.#createLeaderCheck();
    this.#duties = new MemberDuties(this, host, tickMs);
    const snapshotIndex = snapshot?.metadata.index ?? 0;
    const start = { confState, appliedIndex: index, snapshotIndex, snapshot, restoring: this.#restoring };
    this.loop = application.createLoop(this.#loopDeps(log), start);
    storage.dropRestoredEntries?.();
    this.#timers.push(host.every(tickMs, () => this.#guard(() => this.#tick())));
    host.nextTurn(() => this.#guard(() => this.peers.tick()));
  }

  /**
   * Resolves once the saved snapshot is restored. If the restore fails, waits for this member to end and then rejects.
   */
  async restored(): Promise<void> {
    await this.#restoring?.catch(async (error: unknown) => {
      const { reason } = await this.ended;
      if (reason === "removed")
        throw new ReplicaError("Stopped", `replica ${this.#options.id} was removed from the cluster`);
      // Another failure, such as lost data, may have interrupted the restore.
      throw this.failure ?? error;
    });
  }

  get members(): Members {
    return this.#parts.application.members;
  }

  /** The cluster's members, or the members from the options if the log has not named any yet. */
  get knownMembers(): Members {
    return this.members.urls.size > 0 ? this.members : this.#firstMembers;
  }

  get isStopping(): boolean {
    return this.#end !== undefined;
  }

  /** Unlike `failure`, this includes what has failed during a graceful stop. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get failure(): Error | undefined {
    return this.#end?.reason === "failed" ? this.#end.error : undefined;
  }

  /** The leader's id, or 0 if no leader is known. */
  get leader(): bigint {
    return this.#leader;
  }

  get isLeader(): boolean {
    return this.loop.isLeader;
  }

  get appliedIndex(): number {
    return this.loop.appliedIndex;
  }

  /** The term of the last applied entry; 0 while a snapshot from the leader is being restored. */
  get appliedTerm(): number {
    return this.#termAt(this.appliedIndex);
  }

  /** Returns raft's status, or undefined once this member has ended. */
  status(): Status | undefined {
    return this.node.status();
  }

  /** Handles a message from the transport. Throws to reject it. */
  receive(message: Message): void {
    if (!this.peers.receive(message) || this.hold.receive(message)) return;
    const rest = this.#leaderCheck.filter(message);
    if (rest !== undefined) this.#intake.receive(rest);
  }

  reportSnapshot(id: bigint, outcome: "finish" | "failure"): void {
    this.loop.transferEnded?.(id, outcome);
    this.node.reportSnapshot(id, outcome);
  }

  /**
   * Called when a peer's process has exited. If that peer was the leader, the remaining voters take turns to campaign,
   * without waiting for an election timeout.
   */
  reportDown(id: bigint): void {
    if (id !== this.#leader || this.isLeader) return;
    this.node.forgetLeader();
    const remaining = votersOf(this.members).filter((voter) => voter !== id);
    this.#succession.begin(this.#options.id, remaining);
  }

  /** Starts the shutdown; the first reason wins. On a graceful stop, a leader transfers its leadership first. */
  end(end: ReplicaEnd): void {
    this.#hasFailed ||= end.reason === "failed";
    if (this.#end !== undefined) return;
    this.#end = end;
    this.#shutDown(end.reason === "stopped").then(
      () => this.#ended.resolve(end),
      (error: Error) => this.#ended.resolve(end.reason === "failed" ? end : { reason: "failed", error }),
    );
  }

  #load(log: SizedLog): Loaded {
    const { application, storage } = this.#parts;
    const resumed = application.resume?.();
    log.appliedConfState = resumed?.confState;
    if (resumed !== undefined) return resumed;
    const { snapshot } = storage.restored;
    const { index, confState } = log.snapshot().metadata;
    const loading = snapshot && application.recover(snapshot.data ?? EMPTY_BYTES, index);
    return { index, confState, evidence: { outcomes: { after: index, thrown: [] }, digests: [] }, loading };
  }

  #createLeaderCheck(): LeaderCheck {
    const { host, transport } = this.#parts;
    return new LeaderCheck({
      node: this.node,
      members: this.members,
      tickMs: this.#options.tickMs,
      appliedTerm: () => this.appliedTerm,
      send: (message) => transport.send([message]),
      host: { now: host.now, nextTurn: (work) => host.nextTurn(() => this.#guard(work)) },
    });
  }

  #createPeerView(log: SizedLog): PeerView {
    const { id, runId, firstMembers, isJoining, logger } = this.#options;
    const { storage, transport, application, host } = this.#parts;
    const founds = isEmpty(storage.restored) && !isJoining;
    const isBlank = log.lastIndex() === 0 && !founds;
    const stored = isBlank ? undefined : (firstMembersIn(log) ?? savedFirstMembersOf(storage.restored));
    const began = founds ? listOf(firstMembers.keys()) : stored;
    return new PeerView({
      id,
      runId,
      version: application.version ?? 0,
      usesCodec: application.usesCodec ?? false,
      configured: [...firstMembers.keys()],
      acceptsStreams: storage.states !== undefined && transport.sendSnapshot !== undefined,
      isFounding: founds && firstMembers.size > 1,
      lineage: { restoreId: application.restoreId?.(), firstMembers: began, isBlank },
      storage,
      log,
      members: () => this.knownMembers,
      url: firstMembers.get(id),
      onUrl: (peer, url) => this.addresses.compare(peer, url),
      leader: () => this.#leader,
      appliedIndex: () => this.appliedIndex,
      host,
      send: (message) => transport.send([message]),
      onFailed: (error) => this.#fail(error),
      logger,
    });
  }

  #loopDeps(log: SizedLog): Omit<ReadyLoopDeps, "publish"> {
    const { id, snapshotCount, catchUpEntries, runId, logger, trace } = this.#options;
    const { storage, transport, application } = this.#parts;
    return {
      memberId: id,
      node: this.node,
      log,
      storage,
      peers: {
        send: (messages) => {
          for (const message of messages) mark(message);
          transport.send(messages.filter((message) => this.peers.maySend(message)));
        },
        sendSnapshot: (message) => this.#sendSnapshot(message),
        addPeer: () => this.addresses.update(),
        removePeer: () => this.addresses.update(),
      },
      members: application.members,
      snapshotCount,
      retainedEntries: this.#parts.host.limits.retainedEntries,
      ...(catchUpEntries === undefined ? {} : { catchUpEntries }),
      getSnapshot: (index) => application.getSnapshot(index),
      recover: (data, index) => this.#recover(data, index),
      onReadState: (context, at) => this.reads.confirmed(readNumberOf(context, runId), at),
      onApplied: (applied) => this.reads.applied(applied),
      onLeader: (leader) => this.#leaderChanged(leader),
      onConfChange: (change, problem) => this.changes.applied(change, problem),
      onRemoved: () => this.#duties.linger(),
      // A removed member may fail on later commands that it cannot apply. Report that as a removal, not as a failure.
      onFatal: (error) =>
        this.end(this.members.removed.has(id) ? { reason: "removed" } : { reason: "failed", error: error as Error }),
      logger,
      trace,
    };
  }

  #serveReady(ready: Ready): void {
    if (ready.snapshot !== undefined) this.reads.holdUntil(ready.snapshot.metadata.index);
    this.#leaderCheck.noteReady(ready);
    this.loop.serveReady(ready);
    this.#passHeld();
  }

  #step(message: Message): void {
    if (message.type === MessageType.MsgProp) this.peers.receipts.arrived(message);
    this.node.step(message);
  }

  #passHeld(): void {
    ignoringRefusal(() => this.#intake.advance());
  }

  #leaderChanged(leader: bigint): void {
    this.#leader = leader;
    this.transfers.leaderChanged(leader);
    this.hold.leaderChanged(leader);
    if (leader !== NONE) {
      this.#succession.end();
      this.reads.leaderChanged();
    }
    this.#parts.application.onLeader?.(leader);
  }

  #sendSnapshot(message: Message): void {
    const { application, transport } = this.#parts;
    if (!this.peers.maySend(message)) return this.reportSnapshot(message.to, "failure");
    if (application.sendSnapshot === undefined) return transport.send([message]);
    application.sendSnapshot(message).catch((error: unknown) => {
      this.#options.logger.warn(`sending a snapshot to member ${message.to} failed: ${messageOf(error)}`);
      this.reportSnapshot(message.to, "failure");
    });
  }

  /** Restores a snapshot from the leader, in which the members may have changed. */
  #recover(data: Uint8Array, index: number): unknown {
    this.peers.divergences.outcomes.restartAt(index);
    const restoring = this.#parts.application.recover(data, index);
    this.addresses.update();
    return restoring;
  }

  #termAt(index: number): number {
    return index < this.log.firstIndex() - 1 ? 0 : this.log.term(index);
  }

  #fail(error: unknown): void {
    if (!this.isStopping) this.#options.logger.error(messageOf(error));
    this.end({ reason: "failed", error: error as Error });
  }

  #tick(): void {
    this.loop.tick?.();
    this.peers.tick();
    if (!this.peers.isFounding) this.node.tick();
    if (this.#succession.tick()) this.node.campaign();
    this.#leaderCheck.advance();
    if (this.loop.takesReady !== false) this.#passHeld();
    this.#duties.tick();
    this.#parts.application.tick?.();
    this.#expire();
  }

  /** Retries the calls that are due, and fails those that have timed out. */
  #expire(): void {
    this.#parts.application.expire();
    this.reads.expire();
    this.changes.expire();
    this.transfers.expire();
  }

  /** Runs `work`, so that an exception stops only this member and not the process. */
  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #readIndex(number: number): void {
    ignoringRefusal(() => this.node.readIndex(encodeReadContext(this.#options.runId, number)));
  }

  /** Transfers leadership, then stops pending requests and raft, then the transport, and last the storage. */
  async #shutDown(isGraceful: boolean): Promise<void> {
    const { application, transport, storage } = this.#parts;
    if (isGraceful) await this.#duties.transferBeforeStop();
    for (const cancel of this.#timers) cancel();
    this.reads.stop();
    this.changes.stop();
    this.transfers.stop();
    // Stop all three synchronously: a member that has failed must not take another step.
    await Promise.all([application.stop(), this.loop.stop(), this.peers.stop()]);
    await transport.close();
    // The failure of a removed member is reported as its removal, and it never starts again.
    const isRemoved = this.members.removed.has(this.#options.id) || this.#end?.reason === "removed";
    let overdue: Promise<void> | undefined;
    const onOverdue = (call: Promise<void>): void => {
      overdue = call;
    };
    if (!isRemoved) await application.suspend?.(onOverdue);
    // A late `suspend` could take away the files of the next run, so the storage's lock keeps that run from starting.
    if (overdue !== undefined) return void overdue.then(() => storage.close()).catch(() => undefined);
    // After a failure, closing is likely to fail too. Ignore that error, so that the original cause is reported.
    if (isGraceful) await storage.close();
    else await storage.close().catch(() => undefined);
  }
}

/** Raft refuses input when its queue is full or it has stopped. That is like a lost message, which is sent again. */
function ignoringRefusal(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
  }
}
