/**
 * One member of the cluster: raft, the state machine, and the queues between them. Each call of `step` takes events,
 * and returns effects for the host to perform. The server's host uses real sockets, files and time, while the simulator
 * fakes them. Both run this code unchanged.
 *
 * The member never waits for I/O. It gets the time as an argument of `step`. The returned effects belong to the host.
 *
 *   events: ticks, proposals, reads, messages, "durable", "installed"
 *      |
 *   step: proposals of this step as one MsgProp -> raft -> Readys -> apply queue -> duties
 *      |
 *   effects: messages, appends, responses, snapshots, membership
 *
 * The host runs one step per turn of its event loop. The WAL is written asynchronously: a step returns an append as an
 * effect, and a later event reports that the append is durable. On the leader, that event counts towards the quorum
 * like a follower's acknowledgement.
 */
import type { HostBackend } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import type { ConfState, Entry, Snapshot } from "@quorate/proto";
import { type EntryId, NONE, type RawNode, type Status } from "@quorate/raft";
import { type Append, type Effects, type MemberEvent, newEffects } from "./events.ts";
import type { MemberOptions, MemberPorts, MemberStart } from "./member-options.ts";
import { newParts, type Parts } from "./parts.ts";
import { ReadyLoop } from "./ready-loop.ts";

/** While applying waits for a backend commit, the member checks at this interval whether it can continue. */
const BACKEND_POLL_MS = 2;

export class Member<W> {
  readonly #parts: Parts<W>;
  readonly #loop: ReadyLoop<W>;

  /** @throws RaftError `InvalidConfig`. */
  constructor(options: MemberOptions, start: MemberStart, ports: MemberPorts<W>) {
    this.#parts = newParts(options, start, ports);
    this.#loop = new ReadyLoop(this.#parts);
  }

  get machine(): Machine {
    return this.#parts.applier.machine;
  }

  get backend(): HostBackend {
    return this.#parts.applier.backend;
  }

  get term(): number {
    return this.#parts.raft.term;
  }

  /** The id of the leader, or 0n if no leader is known. */
  get lead(): bigint {
    return this.#parts.leadership.lead;
  }

  get isLeader(): boolean {
    return this.#parts.leadership.isLeader;
  }

  get commitIndex(): number {
    return this.#parts.raft.commitIndex;
  }

  get appliedIndex(): number {
    return this.#parts.applier.index;
  }

  get confState(): ConfState {
    return this.#parts.confChanges.confState;
  }

  get pendingProposals(): number {
    return this.#parts.proposals.size;
  }

  /** The number of applied entries for which a caller was waiting on this member. */
  get appliedProposals(): number {
    return this.#parts.applier.answered;
  }

  /** How long appends have been pending without the WAL completing any, rounded down to whole ticks. */
  get logWaitMs(): number {
    return this.#parts.raft.logWaitTicks * this.#parts.options.tickMs;
  }

  /** The start time of the backend's running commit, or undefined if no commit is running. */
  get commitStartedMs(): number | undefined {
    return this.#parts.maintenance.commitStartedMs(this.backend);
  }

  /** Counters for metrics. */
  get figures(): { readonly proposalsFailed: number; readonly leaderChanges: number; readonly applyFailures: number } {
    const { changes: leaderChanges } = this.#parts.leadership;
    return {
      proposalsFailed: this.#parts.answers.failures,
      leaderChanges,
      applyFailures: this.#parts.applier.failures,
    };
  }

  /** ReadIndex rounds that failed, and those that were retried. */
  get readFigures(): { readonly failed: number; readonly slow: number } {
    return { failed: this.#parts.reads.failedRounds, slow: this.#parts.reads.slowRounds };
  }

  /** True once this member has published its name and URLs, and may serve clients (etcd: ready). */
  get isPublished(): boolean {
    return this.#parts.duties.isPublished(this.machine.parts);
  }

  /** Returns raft's full status. This copies the progress of every peer. */
  status(): Status {
    return this.#parts.raft.status();
  }

  /** Visits raft's progress of each member, without copying it. Progress is meaningful only on the leader. */
  withProgress(visit: Parameters<RawNode["withProgress"]>[0]): void {
    this.#parts.raft.withProgress(visit);
  }

  /** Returns the last index at which a peer's log is known to match. It is meaningful only on the leader. */
  matchOf(id: bigint): number | undefined {
    return this.#parts.raft.matchOf(id);
  }

  /** Whether the transport should tell this peer that it was removed, which makes it exit. */
  reportsRemovalOf(id: bigint): boolean {
    return this.machine.parts.cluster.removed.has(id);
  }

  nextId(): bigint {
    return this.#parts.ids.next();
  }

  /** The first and last index of the log that can be sent to followers, for metrics. */
  get logBounds(): { readonly first: number; readonly last: number } {
    return this.#parts.raft.log.bounds;
  }

  get lastStoredEntryId(): EntryId {
    return this.#parts.raft.log.lastStoredEntryId;
  }

  /** Returns the last `count` entries of the stored log, or fewer if some of them are not in memory. */
  lastStoredEntries(count: number): Entry[] {
    return this.#parts.raft.log.lastStoredEntries(count);
  }

  /** The size of the entries in memory. */
  get logBytes(): number {
    return this.#parts.raft.log.bytes;
  }

  /**
   * Processes the events in order, and returns the effects.
   * @param nowMs monotonic; never less than the last time.
   * @throws InvariantViolation, UnknownEntryError, ProtoError, StorageError: the member must stop.
   */
  step(nowMs: number, events: readonly MemberEvent<W>[]): Effects<W> {
    const { raft, applier, backlog, maintenance, confChanges, ports } = this.#parts;
    const effects = newEffects<W>();
    this.#loop.beginStep(nowMs, effects);
    backlog.observe(raft.commitIndex, applier.index, nowMs);
    // Advance the lease clock in every step. A lease that is granted or renewed between two ticks would otherwise start
    // from a stale time, and expire too early.
    const { lessor, auth } = this.machine.parts;
    lessor.advance(nowMs);
    auth.tokens?.advance(nowMs);
    for (let i = 0; i < events.length; i++) this.#take(events[i]!, nowMs, effects);
    this.#loop.run();
    const isBackendBehind = applier.isBackendBehind;
    try {
      const compactedMs = maintenance.step(applier, confChanges.confState, nowMs, effects);
      if (compactedMs !== undefined) ports.figures?.compacted(compactedMs);
    } catch (error) {
      this.#loop.freezeOn(error);
    }
    if (isBackendBehind) effects.stepAgainMs = BACKEND_POLL_MS;
    raft.releaseMessages(nowMs, this.machine.parts.cluster, effects);
    raft.log.releaseSnapshots(this.machine.parts.cluster, effects);
    effects.readLog = raft.log.takeRead();
    return effects;
  }

  /** Returns true if this event can stay queued until another event causes a call of `step`. */
  mayWait(event: MemberEvent<W>): boolean {
    return this.#parts.raft.mayWait(event);
  }

  /**
   * Stops applying entries and committing, because the backend is damaged. Raft continues, so that a leader can
   * transfer its leadership without losing the proposals that its peers have forwarded.
   */
  freeze(): void {
    this.#loop.freeze();
  }

  /** Fails all pending requests, because this member stops. */
  stop(): Effects<W> {
    const { proposals, answers, reads, transfer } = this.#parts;
    const effects = newEffects<W>();
    answers.beginStep(effects);
    for (const { waiter } of proposals.takeAll()) answers.fail(waiter, "Stopped");
    this.#loop.endReads(reads.takeAll(), "Stopped");
    transfer.end("Stopped");
    return effects;
  }

  /**
   * Starts a last backend commit, so that the backend is complete without the WAL. Call it after `stop`, when no commit
   * is running.
   */
  commitApplied(): void {
    const { isInstalling, isMidEntry, backend, index, term } = this.#parts.applier;
    if (isInstalling || isMidEntry) return;
    if (index > backend.committed.index || backend.bufferedChanges > 0) backend.startCommit({ index, term });
  }

  /**
   * Returns a snapshot that must be saved before an older etcd can use the WAL, if any. Call it once the commit of
   * `commitApplied` has finished.
   */
  lastSnapshot(): Snapshot | undefined {
    const { maintenance, applier } = this.#parts;
    return maintenance.lastSnapshot(applier, this.confState);
  }

  #take(event: MemberEvent<W>, nowMs: number, effects: Effects<W>): void {
    const { raft, proposer, reads, answers, applier, confChanges, duties, leadership, maintenance } = this.#parts;
    switch (event.kind) {
      case "propose":
        return proposer.propose(event, nowMs);
      case "changeMembership":
        return proposer.changeMembership(event, nowMs);
      case "read":
        if (!reads.add(event.waiter, nowMs)) answers.fail(event.waiter, "TooManyRequests");
        return;
      case "receive":
        return raft.receive(event.message);
      case "appended":
        return this.#appended(event.append, effects);
      case "logRead":
        return raft.log.readFinished(event.lo, event.batch);
      case "tick":
        return this.#tick(nowMs, effects);
      case "moveLeader":
        return this.#moveLeader(event.target, event.waiter, nowMs);
      case "stepDown":
        return raft.stepDown();
      case "snapshotSaved":
        return maintenance.snapshotSaved(event.metadata, nowMs);
      case "installed":
        raft.respond(applier.install(event, event.metadata), effects);
        return confChanges.install(event.metadata.confState);
      case "unreachable":
        return raft.reportUnreachable(event.id);
      case "down":
        return this.#down(event.id);
      case "snapshotSent":
        return raft.log.reportSnapshot(event.id, event.outcome, nowMs);
      case "disk":
        raft.disk = event.space;
        return;
      case "versions": {
        const duty = leadership.isLeader ? duties.versions(this.machine.parts, event.versions) : undefined;
        if (duty !== undefined) this.#loop.perform(duty);
        return;
      }
      case "advanceTicks":
        for (let i = 0; i < event.ticks; i++) raft.tick();
        return;
      case "campaign":
        return this.#loop.askCampaign();
    }
  }

  #tick(nowMs: number, effects: Effects<W>): void {
    const { raft, proposals, proposer, answers, reads, transfer, duties, leadership, succession } = this.#parts;
    const { parts } = this.machine;
    if (leadership.lead !== NONE) succession.end();
    else if (succession.tick()) this.#loop.askCampaign();
    raft.tick();
    raft.maybeSyncCommitIndex(nowMs, effects);
    raft.log.compact(nowMs);
    for (const { waiter, startedMs } of proposals.takeExpired(nowMs))
      answers.fail(waiter, leadership.timeoutCode(startedMs, parts.cluster.members.keys()));
    proposer.failLost(nowMs);
    // `forgetAbandoned` drops every queued proposal that no caller waits for. That would include the member's own
    // proposals, so pass the queue to raft first.
    proposer.flush();
    proposer.forgetAbandoned();
    this.#loop.endReads(reads.tick(nowMs), "Timeout");
    transfer.tick(nowMs);
    const { isLeader, lead } = leadership;
    for (const duty of duties.tick(parts, nowMs, { isLeader, hasLeader: lead !== NONE })) this.#loop.perform(duty);
  }

  /**
   * Handles the exit of a peer. If the peer was the leader, this schedules an early campaign. That requires pre-vote,
   * because a plain campaign would disrupt the leader if it is in fact alive.
   */
  #down(id: bigint): void {
    const { options, raft, leadership, confChanges, succession, proposer } = this.#parts;
    if (leadership.lead !== id || leadership.isLeader) return;
    proposer.leaderEnded();
    if (!options.preVote) return;
    raft.forgetLeader();
    if (raft.disk !== "enough") return;
    const left = confChanges.confState.voters.filter((voter) => voter !== id);
    succession.begin(options.id, left);
  }

  #moveLeader(target: bigint, waiter: W, nowMs: number): void {
    const { options, raft, answers, proposer, transfer, leadership } = this.#parts;
    if (!leadership.isLeader) return answers.fail(waiter, "NotLeader");
    const member = this.machine.parts.cluster.members.get(target);
    if (member === undefined || member.isLearner) return answers.fail(waiter, "BadLeaderTransferee");
    if (target === options.id) return answers.confirm(waiter);
    transfer.begin({ target, waiter, deadlineMs: nowMs + leadership.electionMs });
    // Append the queued proposals first, because raft accepts none during the transfer.
    proposer.flush();
    raft.transferLeader(target);
  }

  #appended(append: Append, effects: Effects<W>): void {
    const { raft, applier, maintenance } = this.#parts;
    const { snapshot } = append;
    if (snapshot !== undefined) {
      // The received snapshot is now durable, so pause applying until it is installed. The pause must not begin
      // earlier, when raft produces the append. At that time, a previous snapshot may still be waiting to be installed.
      applier.beginInstall(snapshot.metadata);
      effects.install = snapshot.metadata;
      maintenance.snapshotReceived(snapshot.metadata);
    }
    raft.appended(append, effects);
  }
}
