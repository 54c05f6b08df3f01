/**
 * One member of a raft group, shared by the library and the example. It connects log, raft, transport and peers, and
 * owns the ticks, the early campaign after a leader has exited, and the order of a shutdown. The application decides
 * what committed entries mean.
 */
import { type Cancel, EMPTY_BYTES, messageOf } from "@quorate/base";
import { chooseSuccessor } from "@quorate/control";
import { Succession } from "@quorate/member";
import type { Message } from "@quorate/proto";
import { type MemoryStorage, NONE, type Node, RaftError, type Status } from "@quorate/raft";
import { Changes } from "./changes.ts";
import { LeaderTransfers } from "./leader-transfers.ts";
import { LinearizableReads } from "./linearizable-reads.ts";
import { type Members, newMembers, votersOf } from "./members.ts";
import { MembershipPolicy } from "./membership-policy.ts";
import { PeerView } from "./peers/peer-view.ts";
import { mark } from "./peers/status.ts";
import type { Host, ReplicaStorage, ReplicaTransport } from "./ports.ts";
import { encodeReadContext, readNumberOf } from "./read-context.ts";
import type { ReadyLoop, ReadyLoopDeps, StartPoint } from "./ready-loop.ts";
import type { ReplicaEnd } from "./replica.ts";
import { ELECTION_TICKS, isEmpty, type RaftOptions, replayLog, startRaft } from "./start-raft.ts";

/** A removed member goes on for so many ticks, so that the others learn from it that its removal is committed. */
const LINGER_TICKS = 5;

export type RaftMemberOptions = RaftOptions & {
  readonly tickMs: number;
  /** After this long a read or a change is given up. */
  readonly timeoutMs: number;
  readonly snapshotCount: number;
  readonly catchUpEntries?: number;
};

/** Handles raft's Readys. One that takes a single Ready at a time needs neither `takesReady` nor `tick`. */
type Loop = Pick<ReadyLoop, "serveReady" | "isLeader" | "appliedIndex" | "stop"> &
  Partial<Pick<ReadyLoop, "takesReady" | "tick">>;

/** What stands on the log. */
export type Application = {
  /** Who is in the cluster; kept up to date by the member. */
  readonly members: Members;
  /** Of the state machine; peers are told. */
  readonly version?: number;
  /** Makes the loop that hands over what is committed. */
  readonly createLoop: (deps: Omit<ReadyLoopDeps, "publish">, start: StartPoint) => Loop;
  /** The members and the state of this moment. The bytes may be made beside later entries. */
  readonly getSnapshot: (index: number) => Promise<Uint8Array>;
  /** Replaces the members at once, and the state too unless it returns a promise. */
  readonly recover: (data: Uint8Array, index: number) => unknown;
  /** For snapshots whose data refers to more. A rejection counts as a failed transfer. */
  readonly sendSnapshot?: (message: Message) => Promise<void>;
  /** Another member leads, or none (0). */
  readonly onLeader?: (id: bigint) => void;
  /** Gives up what waits for too long. Called at each tick. */
  readonly expire: () => void;
  /** Gives up all that waits; resolves once those who waited were told. */
  readonly stop: () => Promise<void>;
};

export type RaftMemberParts = {
  readonly host: Host;
  readonly storage: ReplicaStorage;
  readonly transport: ReplicaTransport;
  readonly application: Application;
};

export class RaftMember {
  readonly ended: Promise<ReplicaEnd>;
  readonly node: Node;
  readonly changes: Changes;
  readonly reads: LinearizableReads;
  readonly transfers: LeaderTransfers;
  readonly peers: PeerView;
  readonly #options: RaftMemberOptions;
  readonly #parts: RaftMemberParts;
  readonly #loop: Loop;
  readonly #policy: MembershipPolicy;
  readonly #succession = new Succession();
  readonly #firstMembers: Members;
  readonly #restoring: Promise<void> | undefined;
  readonly #timers: Cancel[] = [];
  #resolveEnded: (end: ReplicaEnd) => void = () => {};
  #leader = NONE;
  #end: ReplicaEnd | undefined;

  constructor(options: RaftMemberOptions, parts: RaftMemberParts) {
    this.#options = options;
    this.#parts = parts;
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
    const { timeoutMs, origin, tickMs } = options;
    const { host, storage, application, transport } = parts;
    const { now } = host;
    this.changes = new Changes({
      now,
      timeoutMs,
      origin,
      propose: (change) => void this.node.proposeConfChange(change),
      admit: (change, askedAt) => this.#policy.admit(change, askedAt),
    });
    this.reads = new LinearizableReads({ now, timeoutMs, readIndex: (context) => this.#readIndex(context) });
    this.transfers = new LeaderTransfers({
      now,
      retryMs: ELECTION_TICKS * tickMs,
      transfer: (to) => this.node.transferLeadership(to),
    });
    const { restored } = storage;
    const { snapshot } = restored;
    const log = replayLog(restored);
    const { members } = application;
    const { index, confState } = log.snapshot().metadata;
    this.#firstMembers = { ...newMembers(), urls: new Map(options.firstMembers) };
    const restoring = snapshot && application.recover(snapshot.data ?? EMPTY_BYTES, index);
    // There may be nothing after the snapshot to be applied.
    if (restoring instanceof Promise) this.#restoring = restoring.then(() => this.reads.applied(index));
    else this.reads.applied(index);
    this.peers = this.#createPeerView(log);
    this.peers.outcomes.restartAt(index);
    this.#policy = new MembershipPolicy({
      members,
      peers: this.peers,
      leader: () => this.#leader,
      transfer: (to) => this.node.transferLeadership(to),
      now,
      tickMs,
    });
    this.node = startRaft(options, restored, log, {
      schedule: (turn) => host.nextTurn(() => this.#guard(turn)),
      onReady: (ready) => this.#loop.serveReady(ready),
      takesReady: () => this.#loop.takesReady !== false && !this.peers.isFounding,
      onRefused: (error) => {
        // Entries that this member acknowledged are gone: it must not vote or acknowledge any more.
        if (error.code === "CommitOutOfRange") this.#fail(error);
      },
    });
    const start = { confState, appliedIndex: index, snapshotIndex: index, snapshot, restoring: this.#restoring };
    this.#loop = application.createLoop(this.#loopDeps(log), start);
    // The options may name a leader that is newer than the snapshot.
    for (const [id, url] of new Map([...options.firstMembers, ...members.urls]))
      if (id !== options.id && !members.removed.has(id)) transport.addPeer(id, url);
    this.#timers.push(host.every(tickMs, () => this.#guard(() => this.#tick())));
    host.nextTurn(() => this.#guard(() => this.peers.tick()));
  }

  /**
   * Resolves once the state of the saved snapshot is restored. If that fails, it rejects after this member has ended.
   */
  async restored(): Promise<void> {
    await this.#restoring?.catch(async (error: unknown) => {
      await this.ended;
      throw error;
    });
  }

  get members(): Members {
    return this.#parts.application.members;
  }

  /** The members, or the configured ones until the log has named any. */
  get knownMembers(): Members {
    return this.members.urls.size > 0 ? this.members : this.#firstMembers;
  }

  get isStopping(): boolean {
    return this.#end !== undefined;
  }

  get failure(): Error | undefined {
    return this.#end?.reason === "failed" ? this.#end.error : undefined;
  }

  /** 0 while there is none. */
  get leader(): bigint {
    return this.#leader;
  }

  get isLeader(): boolean {
    return this.#loop.isLeader;
  }

  get appliedIndex(): number {
    return this.#loop.appliedIndex;
  }

  /** Undefined once it has ended. */
  status(): Status | undefined {
    return this.node.status();
  }

  /** Takes a message from the transport. Throws to refuse it. */
  receive(message: Message): void {
    if (this.peers.receive(message)) this.node.step(message);
  }

  /** If the leader's process has exited, the others take turns to campaign, without waiting for an election timeout. */
  reportDown(id: bigint): void {
    if (id !== this.#leader || this.isLeader) return;
    this.node.forgetLeader();
    const left = votersOf(this.members).filter((voter) => voter !== id);
    this.#succession.begin(this.#options.id, left);
  }

  /** Begins to end it; the first reason counts. A member that is stopped hands leadership over first. */
  end(end: ReplicaEnd): void {
    if (this.#end !== undefined) return;
    this.#end = end;
    this.#shutDown(end.reason === "stopped").then(
      () => this.#resolveEnded(end),
      (error: Error) => this.#resolveEnded(end.reason === "failed" ? end : { reason: "failed", error }),
    );
  }

  #createPeerView(log: MemoryStorage): PeerView {
    const { id, origin, firstMembers, isJoining, logger } = this.#options;
    const { storage, transport, application, host } = this.#parts;
    return new PeerView({
      id,
      origin,
      version: application.version ?? 0,
      acceptsStreams: storage.states !== undefined && transport.sendSnapshot !== undefined,
      isFounding: isEmpty(storage.restored) && !isJoining && firstMembers.size > 1,
      storage,
      log,
      members: () => this.knownMembers,
      appliedIndex: () => this.appliedIndex,
      host,
      send: (message) => transport.send([message]),
      onFailed: (error) => this.#fail(error),
      logger,
    });
  }

  #loopDeps(log: MemoryStorage): Omit<ReadyLoopDeps, "publish"> {
    const { id, snapshotCount, catchUpEntries, origin, logger, trace } = this.#options;
    const { storage, transport, application } = this.#parts;
    return {
      memberId: id,
      node: this.node,
      storage: log,
      log: storage,
      peers: {
        send: (messages) => {
          for (const message of messages) mark(message);
          transport.send(messages);
        },
        sendSnapshot: (message) => this.#sendSnapshot(message),
        addPeer: (peer, url) => transport.addPeer(peer, url),
        removePeer: (peer) => transport.removePeer(peer),
      },
      members: application.members,
      snapshotCount,
      ...(catchUpEntries === undefined ? {} : { catchUpEntries }),
      getSnapshot: application.getSnapshot,
      recover: (data, index) => this.#recover(data, index),
      onReadState: (context, at) => this.reads.confirmed(readNumberOf(context, origin), at),
      onApplied: (applied) => this.reads.applied(applied),
      onLeader: (leader) => this.#leaderChanged(leader),
      onConfChange: (change, problem) => this.changes.applied(change, problem),
      onRemoved: () => this.#linger(),
      // After its removal a member may meet commands that it cannot apply.
      onFatal: (error) =>
        this.end(this.members.removed.has(id) ? { reason: "removed" } : { reason: "failed", error: error as Error }),
      logger,
      trace,
    };
  }

  #leaderChanged(leader: bigint): void {
    this.#leader = leader;
    this.transfers.leads(leader);
    if (leader !== NONE) {
      this.#succession.end();
      this.reads.askAgain();
    }
    this.#parts.application.onLeader?.(leader);
  }

  #sendSnapshot(message: Message): void {
    const { application, transport } = this.#parts;
    if (application.sendSnapshot === undefined) return transport.send([message]);
    application.sendSnapshot(message).catch((error: unknown) => {
      this.#options.logger.warn(`sending a snapshot to member ${message.to} failed: ${messageOf(error)}`);
      this.node.reportSnapshot(message.to, "failure");
    });
  }

  /** Restores a snapshot from the leader, in which the members may have changed. */
  #recover(data: Uint8Array, index: number): unknown {
    const { application, transport } = this.#parts;
    const former = new Map([...this.#options.firstMembers, ...application.members.urls]);
    // No read may see a state that is half restored.
    this.reads.applied(0);
    this.peers.outcomes.restartAt(index);
    const restoring = application.recover(data, index);
    const { urls, removed } = application.members;
    for (const [id, url] of former) if (removed.has(id) || (urls.get(id) ?? url) !== url) transport.removePeer(id);
    for (const [id, url] of urls) if (id !== this.#options.id) transport.addPeer(id, url);
    return restoring;
  }

  /**
   * Of two voters, the remaining one needs this member's vote until it has applied the removal, and then falls silent.
   */
  #linger(): void {
    const { host } = this.#parts;
    const sinceMs = host.now();
    const check = (): void => {
      const voters = votersOf(this.members);
      if (voters.length === 1 && voters.every((id) => this.peers.wasHeardAfter(id, sinceMs))) this.#linger();
      else this.end({ reason: "removed" });
    };
    if (!this.isStopping) host.after(LINGER_TICKS * this.#options.tickMs, check);
  }

  #promoteLearner(): void {
    const status = this.isLeader && this.members.learners.size > 0 ? this.node.status() : undefined;
    const change = status && this.#policy.promotion(status);
    if (change !== undefined) this.node.proposeConfChange({ kind: "v1", change });
  }

  #fail(error: unknown): void {
    if (!this.isStopping) this.#options.logger.error(messageOf(error));
    this.end({ reason: "failed", error: error as Error });
  }

  #tick(): void {
    this.#loop.tick?.();
    this.peers.tick();
    if (!this.peers.isFounding) this.node.tick();
    if (this.#succession.tick()) this.node.campaign();
    this.#promoteLearner();
    this.#parts.application.expire();
    this.reads.expire();
    this.changes.expire();
    this.transfers.expire();
  }

  /** A broken invariant ends this member, and not the process. */
  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #readIndex(number: number): void {
    try {
      this.node.readIndex(encodeReadContext(this.#options.origin, number));
    } catch (error) {
      // Too many are under way: it is asked again, as when an answer is lost.
      if (!(error instanceof RaftError)) throw error;
    }
  }

  /** From the outside in: leadership to another, then those who wait, raft, the transport, the disk. */
  async #shutDown(isGraceful: boolean): Promise<void> {
    const { application, transport, storage } = this.#parts;
    if (isGraceful) await this.#handOver();
    for (const cancel of this.#timers) cancel();
    this.reads.stop();
    this.changes.stop();
    this.transfers.stop();
    // All at once: a member that has failed must not take another step.
    await Promise.all([application.stop(), this.#loop.stop(), this.peers.stop()]);
    await transport.close();
    // After a failed write there is nothing to be saved any more.
    if (isGraceful) await storage.close();
    else await storage.close().catch(() => undefined);
  }

  /** A leader that stops hands over to the most up-to-date voter first, so that nobody waits for an election. */
  async #handOver(): Promise<void> {
    const { tickMs } = this.#options;
    const status = this.node.status();
    const since = this.#parts.host.now() - ELECTION_TICKS * tickMs;
    const successor = status && chooseSuccessor(status, (id) => this.peers.wasHeardAfter(id, since));
    if (successor !== undefined) await this.transfers.to(successor, ELECTION_TICKS * tickMs).catch(() => undefined);
  }
}
