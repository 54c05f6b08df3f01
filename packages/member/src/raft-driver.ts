/**
 * Drives raft, and owns the RawNode, the in-memory log and the pending WAL appends. Appends are asynchronous: this
 * class adds each append to the effects, and delivers the append's responses once the host reports it durable.
 * log-keeper.ts compacts the log, and serves the followers that are behind its start.
 */
import { assert, type Logger, silentLogger } from "@quorate/base";
import type { Cluster } from "@quorate/machine";
import {
  type ConfChangeV2,
  type ConfState,
  type Entry,
  type HardState,
  type Message,
  MessageType,
  newMessage,
} from "@quorate/proto";
import {
  LogBacklog,
  NONE,
  ProgressState,
  RaftError,
  RawNode,
  type Ready,
  type SoftState,
  StateType,
  type Status,
  splitReady,
} from "@quorate/raft";
import { PackedLog, RepeatedAcks } from "@quorate/raftkit";
import type { CommittedBatch } from "./applier.ts";
import type { Append, DiskSpace, Effects, MemberEvent } from "./events.ts";
import { type LeaderView, mayAppendWait, mayMessageWait, mayReplicaWait } from "./lazy-events.ts";
import { logLimits, type MemberOptions, type MemberStart, raftConfig } from "./member-options.ts";
import { AppendPacer, PACE_MS } from "./replication/append-pacer.ts";
import { DeferredCommits } from "./replication/deferred-commits.ts";
import { ElectionClock } from "./replication/election-clock.ts";
import { ReplicaFeed } from "./replication/replica-feed.ts";
import { HeldProposals } from "./requests/held-proposals.ts";
import { readContextOf, readStateOf } from "./requests/read-context.ts";
import { CommitSync } from "./upkeep/commit-sync.ts";
import { LogKeeper } from "./upkeep/log-keeper.ts";

/** How long forwarded proposals are held, in election timeouts: enough for one split vote. */
const MAX_HELD_ELECTIONS = 3;

export type RaftEffects = Pick<Effects<never>, "messages" | "appends">;

/** The parts of a Ready that concern the member itself. */
export type RaftUpdate = {
  /** Undefined if neither the leader nor this member's role has changed. */
  readonly softState: SoftState | undefined;
  /** Responses to `askReadIndex`. */
  readonly readStates: readonly { readonly id: bigint; readonly index: number }[];
  /** Entries to apply. Once all are applied, pass the batch's responses to `respond`. */
  readonly committed: CommittedBatch | undefined;
};

export class RaftDriver {
  disk: DiskSpace = "enough";
  readonly log: LogKeeper;
  readonly #clock: ElectionClock;
  readonly #id: bigint;
  readonly #logger: Logger;
  readonly #log: PackedLog;
  readonly #maxLagBytes: number;
  /** The last entry that raft has handed out to be applied. */
  #applyingIndex: number;
  readonly #node: RawNode;
  #term: number;
  #commitIndex: number;
  /** The last HardState that raft has asked to save. Undefined if it has not changed since startup. */
  #hardState: HardState | undefined;
  /** The last entry that raft has handed out to be saved. */
  #lastIndex = 0;
  readonly #commits = new DeferredCommits();
  readonly #commitSync: CommitSync;
  readonly #acks = new RepeatedAcks();
  readonly #pacer = new AppendPacer();
  readonly #feed = new ReplicaFeed();
  readonly #held: HeldProposals;
  readonly #backlog: LogBacklog;
  /** The leader and role that were last reported to the member. */
  #softState: SoftState = { lead: NONE, raftState: StateType.Follower };

  /** @throws RaftError `InvalidConfig`. */
  constructor(options: MemberOptions, start: MemberStart, backendBytes: () => number) {
    this.#id = options.id;
    this.#logger = options.logger ?? silentLogger;
    this.#log = PackedLog.from(start.log);
    this.#maxLagBytes = logLimits(options).maxLagBytes;
    this.#applyingIndex = start.machine.appliedIndex;
    this.#commitSync = new CommitSync(this.#log.initialState().hardState.commit);
    this.#held = new HeldProposals(MAX_HELD_ELECTIONS * options.electionTicks);
    this.#backlog = new LogBacklog(options.electionTicks);
    this.#node = new RawNode(raftConfig(options, this.#log, start.machine.appliedIndex));
    const isLeader = (): boolean => this.#softState.raftState === StateType.Leader;
    this.log = new LogKeeper(options, { log: this.#log, node: this.#node, isLeader, backendBytes });
    this.#clock = new ElectionClock(this.#node, options.electionTicks);
    if (start.bootstrap !== undefined) this.#node.bootstrap(start.bootstrap);
    const { term, commit } = this.#node.basicStatus().hardState;
    this.#term = term;
    this.#commitIndex = commit;
  }

  get term(): number {
    return this.#term;
  }

  get commitIndex(): number {
    return this.#commitIndex;
  }

  /** For how many whole ticks appends have been pending without the WAL completing any. */
  get logWaitTicks(): number {
    return Math.max(0, this.#backlog.idleTicks - 1);
  }

  /**
   * The size of the log from the newest snapshot up to `#applyingIndex`. If an entry after the snapshot is unreadable,
   * the result is Infinity. That forces a new snapshot, which followers can receive instead of the entry.
   */
  get bytesSinceSnapshot(): number {
    const { index } = this.#log.snapshot().metadata;
    if (this.#log.reads.unreadableIndex > index) return Number.POSITIVE_INFINITY;
    return this.#bytesBetween(index, this.#applyingIndex);
  }

  status(): Status {
    return this.#node.status();
  }

  withProgress(visit: Parameters<RawNode["withProgress"]>[0]): void {
    this.#node.withProgress(visit);
  }

  matchOf(id: bigint): number | undefined {
    let match: number | undefined;
    this.#node.withProgress((peer, progress) => {
      if (peer === id) match = progress.match;
    });
    return match;
  }

  tick(): void {
    this.#held.tick();
    this.#log.reads.tick();
    this.#backlog.tick();
    this.#feed.tick();
    this.#clock.tick(this.disk);
  }

  stepDown(): void {
    this.#clock.stepDown();
  }

  /** Whether proposals can be sent: there is a leader, and it is not transferring its leadership. */
  get takesProposals(): boolean {
    const { lead, leadTransferee } = this.#node.basicStatus();
    return lead !== NONE && leadTransferee === NONE && !this.isDiskFull;
  }

  /** The term of the leader that proposals go to; undefined without one. */
  get leaderTerm(): number | undefined {
    const { lead, hardState } = this.#node.basicStatus();
    return lead === NONE ? undefined : hardState.term;
  }

  get isDiskFull(): boolean {
    return this.disk === "full" || this.disk === "away";
  }

  forgetLeader(): void {
    this.#node.forgetLeader();
  }

  campaign(): void {
    this.#node.campaign();
  }

  propose(entries: Entry[]): boolean {
    const message = newMessage({ type: MessageType.MsgProp, from: this.#id, entries });
    try {
      this.#node.step(message);
      return true;
    } catch (error) {
      if (!(error instanceof RaftError) || error.code !== "ProposalDropped") throw error;
      return this.#holdForSuccessor(message);
    }
  }

  /** Raft drops a proposal to remove the leader of two voters, and transfers leadership. This keeps the proposal. */
  #holdForSuccessor(proposal: Message): boolean {
    if (this.#node.basicStatus().leadTransferee === NONE) return false;
    this.#held.add(proposal, this.#lastIndex + 1);
    return true;
  }

  transferLeader(target: bigint): void {
    this.#node.transferLeader(target);
  }

  reportUnreachable(id: bigint): void {
    this.#node.reportUnreachable(id);
  }

  applyConfChange(change: ConfChangeV2): ConfState {
    this.#pacer.reset();
    return this.#node.applyConfChange(change);
  }

  /** Makes the commit index durable, which raft itself never asks for. */
  syncCommitIndex(effects: RaftEffects): void {
    const hardState = this.#hardState;
    if (hardState === undefined) return;
    this.#save({ hardState, entries: [], snapshot: undefined, mustSync: true, responses: [] }, effects);
  }

  /**
   * Syncs a lagging commit index. Call it after `tick`. It does nothing while an append is pending, because the WAL
   * caps the commit index at the last synced entry and could therefore store too low an index.
   */
  maybeSyncCommitIndex(nowMs: number, effects: RaftEffects): void {
    const isDue = this.#commitSync.tick(nowMs, this.#applyingIndex);
    if (isDue && this.#backlog.idleTicks === 0 && !this.isDiskFull) this.syncCommitIndex(effects);
  }

  /** Whether this event has no effect by itself, and so can wait until another event triggers a step. */
  mayWait(event: MemberEvent<unknown>): boolean {
    if (event.kind !== "receive" && event.kind !== "appended") return false;
    if (this.#softState.raftState !== StateType.Leader || this.#isLogBehind) return false;
    const view: LeaderView = {
      id: this.#id,
      node: this.#node,
      commitIndex: this.#commitIndex,
      lastIndex: this.#lastIndex,
    };
    if (event.kind === "appended") return mayAppendWait(view, event.append);
    const { message } = event;
    if (!this.#feed.has(message.from)) return mayMessageWait(view, message);
    return !this.#feed.awaits(message) && mayReplicaWait(view, message);
  }

  receive(message: Message): void {
    // A member that is "away" cannot store votes or entries. A member that is short of space must not become leader.
    if (this.disk === "away" || (this.disk !== "enough" && message.type === MessageType.MsgTimeoutNow)) return;
    if (isFromLeader(message) && message.term >= this.#term) this.#clock.heardLeader();
    this.#feed.received(message);
    if (message.type === MessageType.MsgProp) {
      this.#commits.proposedBy(message.from);
      this.#pacer.proposedBy(message.from);
      if (!this.takesProposals) return this.#held.add(message);
    }
    // Unapplied entries cannot be compacted, so drop new entries while applying lags. The leader sends them again.
    if (message.type === MessageType.MsgApp && message.entries.length > 0 && this.#isApplyFarBehind) return;
    if (!this.#stepPeer(message) && message.type === MessageType.MsgProp) this.#holdForSuccessor(message);
  }

  get #isApplyFarBehind(): boolean {
    return this.#bytesBetween(this.#applyingIndex, this.#commitIndex) > this.#maxLagBytes;
  }

  #bytesBetween(after: number, last: number): number {
    return after >= last ? 0 : this.#log.bytesAfter(after) - this.#log.bytesAfter(last);
  }

  #stepPeer(message: Message): boolean {
    try {
      this.#node.step(message);
      return true;
    } catch (error) {
      if (!(error instanceof RaftError)) throw error;
      // CommitOutOfRange means that this member has lost entries that it acknowledged, so it must not vote again.
      assert(error.code !== "CommitOutOfRange", `entries that were acknowledged are gone: ${error.message}`);
      this.#logger.debug(`refused a message of ${message.from.toString(16)}: ${error.message}`);
      return false;
    }
  }

  askReadIndex(id: bigint): void {
    try {
      this.#node.readIndex(readContextOf(id));
    } catch (error) {
      // Raft has too many pending reads. The request is retried later, or its reads time out.
      if (!(error instanceof RaftError)) throw error;
    }
  }

  get hasReady(): boolean {
    return this.#isLogBehind ? this.#hasNewSoftState : this.#node.hasReady();
  }

  /**
   * Handles raft's next Ready, if any. While the WAL is far behind, Readys wait and their messages are not sent. The
   * peers then elect a leader whose disk works. This method still reports that change of leader to the member.
   */
  next(effects: RaftEffects): RaftUpdate | undefined {
    if (this.#isLogBehind) return this.#hasNewSoftState ? this.#softUpdate() : undefined;
    if (this.#held.isDue(this.#commitIndex) && this.takesProposals)
      for (const m of this.#held.take()) this.#stepPeer(m);
    return this.#node.hasReady() ? this.#take(this.#node.ready(), effects) : undefined;
  }

  appended(append: Append, effects: RaftEffects): void {
    const { snapshot } = append;
    this.#backlog.remove(append);
    this.#log.save({ ...append, snapshot: snapshot && { ...snapshot, data: undefined } });
    this.respond(append.responses, effects);
  }

  /** Delivers the responses to a finished append or apply, either to this member's raft or to a peer. */
  respond(responses: readonly Message[], { messages }: RaftEffects): void {
    for (const m of responses) {
      if (m.to === this.#id) this.#stepOwn(m);
      else this.#commits.post(m, messages);
    }
  }

  /** Called at the end of `Member.step`. Decides which outgoing MsgApps are sent now, and which wait for a batch. */
  releaseMessages(nowMs: number, cluster: Cluster, effects: Pick<Effects<never>, "messages" | "stepAgainMs">): void {
    // A delayed append is sent within `PACE_MS`. Let commit indexes wait as long, so that one timer serves both.
    this.#commits.release(nowMs, effects, this.#pacer.isHolding ? PACE_MS : undefined);
    this.#pacer.pace(nowMs, effects);
    if (this.#softState.raftState === StateType.Leader) this.#feed.pace(nowMs, cluster, effects);
  }

  #take(ready: Ready, effects: RaftEffects): RaftUpdate {
    const { hardState, softState } = ready;
    const isCommitAdvanced = hardState !== undefined && hardState.commit > this.#commitIndex;
    if (hardState !== undefined) {
      this.#hardState = hardState;
      this.#term = hardState.term;
      this.#commitIndex = hardState.commit;
    }
    const { append, apply, messages } = splitReady(ready);
    if (softState !== undefined) this.log.leaderChanged();
    for (const m of messages) {
      // Put the leader's commit index in the heartbeat's unused `index` field, so that the follower can tell its lag.
      // Raft caps the `commit` field at the end of the follower's log, and appends can arrive late on a slow link.
      if (m.type === MessageType.MsgHeartbeat && m.commit < this.#commitIndex) m.index = this.#commitIndex;
      if (m.type === MessageType.MsgSnap) this.log.queueSnapshot(m);
      else this.#commits.post(m, effects.messages);
    }
    if (apply !== undefined) {
      this.#applyingIndex = apply.entries[apply.entries.length - 1]!.index;
      this.#log.evict(this.#applyingIndex);
    }
    if (append !== undefined) this.#save(this.#acks.omit(append, isCommitAdvanced), effects);
    if (softState !== undefined) {
      this.#softState = softState;
      this.#pacer.reset();
      this.#feed.reset();
    } else if (hardState !== undefined && this.#softState.raftState === StateType.Leader) this.#findSpareFollowers();
    const readStates = ready.readStates.length === 0 ? NO_READ_STATES : ready.readStates.flatMap(readStateOf);
    return { softState, readStates, committed: apply };
  }

  #save(append: Append, effects: RaftEffects): void {
    this.#lastIndex = append.entries.at(-1)?.index ?? this.#lastIndex;
    this.#backlog.add(append);
    this.#commitSync.note(append, this.#applyingIndex);
    effects.appends.push(append);
  }

  /**
   * Marks the followers that the last commit did not need, so that their appends can be delayed and batched. The leader
   * applies nothing before its own sync, so it always counts as part of the quorum.
   */
  #findSpareFollowers(): void {
    let missing = Math.floor(this.#node.basicStatus().config.voters.incoming.size / 2);
    this.#node.withProgress((id, { match, state, isLearner }) => {
      if (id === this.#id) return;
      const isNeeded = !isLearner && match >= this.#commitIndex && missing-- > 0;
      this.#pacer.setSpare(id, !isNeeded && state === ProgressState.Replicate && !this.#feed.has(id));
    });
  }

  /**
   * True if the WAL lags so much that this member must stop handling Readys. There are two exceptions:
   * - A member with a full disk continues, so that it can serve reads.
   * - A sole voter with a stuck WAL continues until its backlog is long, because no other member could lead.
   */
  get #isLogBehind(): boolean {
    if (this.isDiskFull) return false;
    return this.#backlog.isLong || (this.#backlog.isStuck && this.#hasOtherVoters());
  }

  #hasOtherVoters(): boolean {
    return this.#node
      .basicStatus()
      .config.voters.ids()
      .some((id) => id !== this.#id);
  }

  get #hasNewSoftState(): boolean {
    const { lead, raftState } = this.#node.basicStatus();
    return lead !== this.#softState.lead || raftState !== this.#softState.raftState;
  }

  #softUpdate(): RaftUpdate {
    const { lead, raftState } = this.#node.basicStatus();
    this.#softState = { lead, raftState };
    this.#feed.reset();
    return { softState: this.#softState, readStates: NO_READ_STATES, committed: undefined };
  }

  /** Delivers a response to this member's own raft. Raft may harmlessly refuse it if the log has changed since. */
  #stepOwn(m: Message): void {
    try {
      this.#node.step(m);
    } catch (error) {
      if (!(error instanceof RaftError)) throw error;
    }
  }
}

const NO_READ_STATES: readonly never[] = [];

function isFromLeader({ type }: Message): boolean {
  return type === MessageType.MsgApp || type === MessageType.MsgHeartbeat || type === MessageType.MsgSnap;
}
