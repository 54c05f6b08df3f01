/**
 * Drives a member: runs one step per turn of the event loop, and performs the step's effects in the required order.
 * Messages are sent without waiting for the WAL. That is safe because the leader counts itself towards a quorum only
 * after its own write is durable. Only the responses to an append wait until the append is durable.
 *
 * The host owns the current backend and state machine, which a received snapshot replaces. Every decision on which
 * members must agree is made in `Member`, not here.
 */
import { type HostBackend, idToHex, messageOf } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import {
  type Effects,
  isDamage,
  Member,
  type MemberEvent,
  type MemberOptions,
  type MemberStart,
  type MembershipChange,
  type OwnProposal,
  type Settled,
} from "@quorate/member";
import { WatchableStore } from "@quorate/mvcc";
import type { Message, Snapshot, SnapshotMetadata } from "@quorate/proto";
import { AppendLine } from "@quorate/raft";
import type { LogRange } from "@quorate/raftkit";
import { EventLine } from "./event-line.ts";
import { Installs } from "./installs.ts";
import { LeaderPosition } from "./leader-position.ts";
import type { HostEvents, HostPorts, Opened, Waiter } from "./ports.ts";
import { snapshotMessage } from "./snapshot-out.ts";
import { ReplicaTransfers } from "./transfer-guard.ts";

/** Ignores all notifications until `start` sets the real listener. */
const SILENT: HostEvents = {
  afterStep() {},
  leadChanged() {},
  askVersions() {},
  removed() {},
  failed() {},
};
const STOPPED: Settled = { kind: "failed", code: "Stopped", revision: 0 };

export class MemberHost<B extends HostBackend, I> {
  readonly id: bigint;
  readonly member: Member<Waiter>;
  /** The store's watches. They continue when a received snapshot replaces the store. */
  readonly watchable: WatchableStore;
  readonly leaderPosition: LeaderPosition = new LeaderPosition();
  /** Lets the audit log observe the member's own proposals. The returned waiter receives the proposal's result. */
  ownWaiter: ((proposal: OwnProposal) => Waiter | undefined) | undefined = undefined;
  readonly #ports: HostPorts<B, I>;
  #listener: HostEvents = SILENT;
  readonly #maxLearners: number;
  readonly #tickMs: number;
  readonly #transfers: ReplicaTransfers;
  readonly #events: EventLine;
  readonly #appends: AppendLine;
  readonly #installs: Installs<B>;
  #state: Opened<B>;
  /** The backends that received snapshots have replaced. `Member` stops using them in its next `step`. */
  #replaced: { readonly backend: B; readonly by: SnapshotMetadata }[] = [];
  #isStopped = false;
  #hasFailed = false;
  #whenStopped: (() => void)[] = [];

  /** @throws RaftError `InvalidConfig`. */
  constructor(options: MemberOptions, start: MemberStart & { readonly backend: B }, ports: HostPorts<B, I>) {
    const { now, timers, schedule, log, backends, peers, figures } = ports;
    this.id = options.id;
    this.#ports = ports;
    this.#maxLearners = start.machine.parts.cluster.maxLearners;
    this.#tickMs = options.tickMs;
    this.#transfers = new ReplicaTransfers({
      now,
      isConnected: (id) => peers.activeSince(id) !== undefined,
      isReplica: (id) => this.machine.parts.cluster.isReplica(id),
      sizeBytes: backends.sizeBytes,
      sizeInUseBytes: backends.sizeInUseBytes,
      revision: () => this.machine.parts.store.currentRev,
      quotaBytes: options.quotaBytes,
    });
    this.#state = { backend: start.backend, machine: start.machine };
    this.watchable = new WatchableStore(start.machine.parts.store);
    this.member = new Member(options, start, {
      now,
      backendBytes: backends.sizeBytes,
      activeSince: (id) => peers.activeSince(id),
      ownWaiter: (proposal) => this.ownWaiter?.(proposal),
      ...(figures === undefined ? {} : { figures }),
    });
    this.#events = new EventLine({
      now,
      timers,
      schedule,
      mayWait: (event) => this.member.mayWait(event) && this.#listener.isTiming?.() !== true,
      step: (events) => this.#step(events),
    });
    this.#appends = new AppendLine(log, (append) => {
      this.#listener.appended?.(append);
      this.push({ kind: "appended", append });
    });
    this.#installs = new Installs(backends, (opened, snapshot) => this.#swap(opened, snapshot));
  }

  get machine(): Machine {
    return this.#state.machine;
  }

  get backend(): B {
    return this.#state.backend;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  now(): number {
    return this.#ports.now();
  }

  activeSince(id: bigint): number | undefined {
    return this.#ports.peers.activeSince(id);
  }

  /** Queues an event. Returns false if the queue is full or the member has stopped. */
  push(event: MemberEvent<Waiter>): boolean {
    if (event.kind === "receive") this.leaderPosition.note(event.message);
    return this.#events.push(event);
  }

  /** Starts stepping. The first step needs no event, because the restored log may have entries to apply. */
  start(listener: HostEvents): void {
    this.#listener = listener;
    this.backend.onCommitUrgent = () => this.#events.wake();
    this.#events.wake();
  }

  /**
   * Fails all pending requests, and refuses further events. Calls `done` once all appends are durable and no received
   * snapshot is being installed.
   */
  stop(done: () => void): void {
    if (this.#isStopped) return done();
    this.#isStopped = true;
    for (const event of this.#events.close()) if ("waiter" in event) event.waiter(STOPPED);
    this.#answer(this.member.stop());
    // If the WAL fails, the appends never become durable. Store `done` so that `#abort` can call it in that case.
    this.#whenStopped.push(done);
    this.#appends.whenDurable(() => this.#installs.stop(() => this.#finishStop()));
  }

  /**
   * Starts the last backend commit. Call it after `stop`, when no commit is running. It does nothing after a failure,
   * because the state may be inconsistent.
   */
  commitApplied(): void {
    if (!this.#hasFailed) this.member.commitApplied();
  }

  /**
   * Saves a required snapshot that is still unsaved at shutdown. A snapshot is required after a downgrade, and after a
   * read replica is added or removed. Call this method once the commit of `commitApplied` has finished. The caller need
   * not wait for the save, because closing the log does that.
   */
  saveLastSnapshot(): void {
    const snapshot = this.#hasFailed ? undefined : this.member.lastSnapshot();
    if (snapshot !== undefined) this.#ports.log.saveSnapshot(snapshot, () => {});
  }

  /** Stops at once and silently: nothing that was scheduled runs. */
  halt(): void {
    this.#hasFailed = true;
    this.#isStopped = true;
    this.#events.close();
  }

  /** A fatal error: the log or the backend has failed. */
  fail(error: unknown): void {
    if (this.#isStopped || !isDamage(error) || this.#listener.damaged?.(error, true) !== true)
      return this.#abort(error);
    this.#hasFailed = true;
    this.#installs.fail();
    this.member.freeze();
  }

  /** Reports a non-fatal error, such as a failed export. The listener receives only errors that indicate damage. */
  noteFailure(error: unknown): void {
    if (!this.#isStopped && isDamage(error)) this.#listener.damaged?.(error, false);
  }

  #abort(error: unknown): void {
    this.#hasFailed = true;
    this.#installs.fail();
    this.#finishStop();
    if (this.#isStopped) return;
    this.halt();
    this.#ports.logger.error(`the member cannot go on: ${messageOf(error)}`);
    this.#listener.failed(error);
  }

  #finishStop(): void {
    this.#releaseReplaced();
    for (const done of this.#whenStopped.splice(0)) done();
  }

  #step(events: readonly MemberEvent<Waiter>[]): void {
    try {
      this.#listener.stepping?.(events);
      const effects = this.member.step(this.#ports.now(), events);
      this.#releaseReplaced();
      this.#perform(effects);
      if (effects.more) this.#events.wake();
      else if (effects.stepAgainMs !== undefined) this.#events.wakeAfter(effects.stepAgainMs);
      else this.#events.sleep();
    } catch (error) {
      // The member cannot continue, because some of raft's effects may have been lost.
      this.#abort(error);
    }
  }

  #perform(effects: Effects<Waiter>): void {
    const { peers } = this.#ports;
    const listener = this.#listener;
    if (effects.damage !== undefined) this.fail(effects.damage);
    if (this.#isStopped) return;
    listener.stepped?.(effects);
    for (const change of effects.membership) this.#follow(change);
    // Send messages before writing the WAL. The followers' writes take longer, as they include a network round trip.
    if (effects.messages.length > 0) peers.send(effects.messages);
    for (const append of effects.appends) this.#appends.add(append);
    // An append may have failed and stopped the member.
    if (this.#isStopped) return;
    for (const m of effects.snapshots) this.#prepareSnapshot(m);
    this.#answer(effects);
    if (effects.leadChanged) listener.leadChanged();
    if (effects.saveSnapshot !== undefined) this.#saveSnapshot(effects.saveSnapshot);
    if (effects.readLog !== undefined) this.#readLog(effects.readLog);
    if (effects.install !== undefined) this.#install(effects.install);
    if (effects.askVersions) listener.askVersions();
    if (effects.removed) listener.removed();
    listener.afterStep();
  }

  #answer({ waiters, settled }: Effects<Waiter>): void {
    for (let i = 0; i < waiters.length; i++) waiters[i]!(settled[i]!);
  }

  #follow({ change, member: { id, peerUrls, isLearner } }: MembershipChange): void {
    const { peers, timers } = this.#ports;
    if (id === this.id) return;
    if (change === "add") peers.addPeer(id, peerUrls);
    else if (change === "update") peers.updatePeer(id, peerUrls);
    else if (change !== "remove") return;
    else if (isLearner || this.member.confState.voters.length > 1) peers.removePeer(id);
    // The removed peer may be the former leader, whose client waits for the removal. Keep the connection for one more
    // tick, so that this step's messages tell the peer that the removal is committed.
    else timers.after(this.#tickMs, () => peers.removePeer(id));
  }

  #readLog({ lo, hi }: LogRange): void {
    this.#ports.log.read(lo, hi, (batch) => this.#events.pushReply({ kind: "logRead", lo, batch }));
  }

  /** Saves a local snapshot once all pending appends are durable. Then releases the WAL before the snapshot. */
  #saveSnapshot(snapshot: Snapshot): void {
    const { log, logger } = this.#ports;
    const { metadata } = snapshot;
    this.#appends.whenDurable(() =>
      log.saveSnapshot(snapshot, () => {
        logger.info(`saved snapshot to disk at index ${metadata.index}`);
        this.push({ kind: "snapshotSaved", metadata });
        log.release(metadata.index);
      }),
    );
  }

  /** Sends a MsgSnap with an image of the backend as of its last commit. */
  sendSnapshot(m: Message): void {
    const { backends, peers, logger } = this.#ports;
    if (!this.#transfers.mayStart(m.to)) return void this.push({ kind: "snapshotSent", id: m.to, outcome: "failure" });
    backends.takeImage(
      (taken) => {
        const message = snapshotMessage(m, taken, this.#maxLearners);
        logger.info(`sending database snapshot at index ${taken.applied.index} to ${idToHex(m.to)}`);
        peers.sendSnapshot(message, taken.image, this.#transfers.guard(m.to));
      },
      (error) => {
        logger.warn(`cannot send a snapshot to ${idToHex(m.to)}: ${messageOf(error)}`);
        this.push({ kind: "snapshotSent", id: m.to, outcome: "failure" });
        this.noteFailure(error);
      },
    );
  }

  /**
   * Saves a checkpoint (a copy of the in-memory key index), and then sends the snapshot together with the checkpoint.
   * The order matters: the receiver can bring an older checkpoint up to date, but cannot roll back a newer checkpoint.
   */
  #prepareSnapshot(m: Message): void {
    const { backends } = this.#ports;
    if (backends.prepareImage === undefined || !this.#transfers.mayStart(m.to)) return this.sendSnapshot(m);
    backends.prepareImage(() => {
      // Send nothing if the term has changed. Raft no longer waits for this snapshot, and the backend could hold
      // entries of a later term than the message has.
      if (!this.#isStopped && !this.#hasFailed && this.member.term === m.term) this.sendSnapshot(m);
    });
  }

  #install(snapshot: SnapshotMetadata): void {
    this.#ports.logger.info(`applying snapshot at index ${snapshot.index}`);
    this.#installs.add(snapshot);
  }

  /**
   * Switches readers, watchers and the transport to a received snapshot's state. `Member` switches in its next step.
   */
  #swap(opened: Opened<B>, metadata: SnapshotMetadata): void {
    const { peers, logger } = this.#ports;
    const { machine } = opened;
    this.#replaced.push({ backend: this.backend, by: metadata });
    this.#state = opened;
    this.backend.onCommitUrgent = () => this.#events.wake();
    this.watchable.replaceStore(machine.parts.store);
    peers.removeAllPeers();
    for (const { id, peerUrls } of machine.parts.cluster.list()) if (id !== this.id) peers.addPeer(id, peerUrls);
    logger.info(`applied snapshot at index ${metadata.index}`);
    if (!this.push({ kind: "installed", metadata, ...opened })) this.#releaseReplaced();
  }

  #releaseReplaced(): void {
    for (const { backend, by } of this.#replaced.splice(0)) this.#ports.backends.replaced(backend, by);
  }
}
