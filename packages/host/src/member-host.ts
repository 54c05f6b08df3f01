/**
 * Drives a member: one step per turn, then its effects in the required order. Appends and messages start at once, since
 * a leader's own write is an acknowledgement like any other; an append's responses are sent once it is durable. Owns
 * the current state, which a received snapshot replaces. Whatever members must agree on is decided by the member.
 */
import { type HostBackend, idToHex, messageOf } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import {
  type Effects,
  isDamage,
  type LogRange,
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
import { EventLine } from "./event-line.ts";
import { Installs } from "./installs.ts";
import { LeaderPosition } from "./leader-position.ts";
import type { HostEvents, HostPorts, Opened, Waiter } from "./ports.ts";
import { snapshotMessage } from "./snapshot-out.ts";
import { ReplicaTransfers } from "./transfer-guard.ts";

/** No notifications are sent before the start. */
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
  /** Watches; they survive a received snapshot. */
  readonly watchable: WatchableStore;
  readonly leaderPosition: LeaderPosition = new LeaderPosition();
  /** Set by the audit log. Returns a waiter for the result of a proposal that has no client. */
  ownWaiter: ((proposal: OwnProposal) => Waiter | undefined) | undefined = undefined;
  readonly #ports: HostPorts<B, I>;
  #around: HostEvents = SILENT;
  readonly #maxLearners: number;
  readonly #tickMs: number;
  readonly #transfers: ReplicaTransfers;
  readonly #events: EventLine;
  readonly #appends: AppendLine;
  readonly #installs: Installs<B>;
  #state: Opened<B>;
  /** Replaced backends. The member stops using them with its next step. */
  #left: { readonly backend: B; readonly by: SnapshotMetadata }[] = [];
  #isStopped = false;
  #hasFailed = false;
  #whenOver: (() => void)[] = [];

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
      mayWait: (event) => this.member.mayWait(event) && this.#around.isTiming?.() !== true,
      step: (events) => this.#step(events),
    });
    this.#appends = new AppendLine(log, (append) => {
      this.#around.appended?.(append);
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

  /** Starts stepping, beginning with the work that the restored log leaves. */
  start(around: HostEvents): void {
    this.#around = around;
    this.#events.wake();
  }

  /** Fails all waiters and refuses events. Calls `done` once all appends are durable and no install is running. */
  stop(done: () => void): void {
    if (this.#isStopped) return done();
    this.#isStopped = true;
    for (const event of this.#events.close()) if ("waiter" in event) event.waiter(STOPPED);
    this.#answer(this.member.stop());
    // A failed log completes no more appends.
    this.#whenOver.push(done);
    this.#appends.whenDurable(() => this.#installs.stop(() => this.#over()));
  }

  /** Call it after `stop`, with no commit in progress. After a failure the state may be partial, and is skipped. */
  commitApplied(): void {
    if (!this.#hasFailed) this.member.commitApplied();
  }

  /** Call it once the commit of `commitApplied` has finished. Closing the log waits for the snapshot. */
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
    if (this.#isStopped || !isDamage(error) || this.#around.damaged?.(error, true) !== true) return this.#abort(error);
    this.#hasFailed = true;
    this.#installs.fail();
    this.member.freeze();
  }

  /** Work that the member can do without has failed. Only damage is reported. */
  noteFailure(error: unknown): void {
    if (!this.#isStopped && isDamage(error)) this.#around.damaged?.(error, false);
  }

  #abort(error: unknown): void {
    this.#hasFailed = true;
    this.#installs.fail();
    this.#over();
    if (this.#isStopped) return;
    this.halt();
    this.#ports.logger.error(`the member cannot go on: ${messageOf(error)}`);
    this.#around.failed(error);
  }

  #over(): void {
    this.#leave();
    for (const done of this.#whenOver.splice(0)) done();
  }

  #step(events: readonly MemberEvent<Waiter>[]): void {
    try {
      this.#around.stepping?.(events);
      const effects = this.member.step(this.#ports.now(), events);
      this.#leave();
      this.#perform(effects);
      if (effects.more) this.#events.wake();
      else if (effects.stepAgainMs !== undefined) this.#events.wakeAfter(effects.stepAgainMs);
      else this.#events.sleep();
    } catch (error) {
      // Some of raft's effects may be lost.
      this.#abort(error);
    }
  }

  #perform(effects: Effects<Waiter>): void {
    const { peers } = this.#ports;
    const around = this.#around;
    if (effects.damage !== undefined) this.fail(effects.damage);
    if (this.#isStopped) return;
    around.stepped?.(effects);
    for (const change of effects.membership) this.#follow(change);
    // Messages go first, because the followers' disks are further away.
    if (effects.messages.length > 0) peers.send(effects.messages);
    for (const append of effects.appends) this.#appends.add(append);
    // The log may fail, which stops the member.
    if (this.#isStopped) return;
    for (const m of effects.snapshots) this.#prepareSnapshot(m);
    this.#answer(effects);
    if (effects.leadChanged) around.leadChanged();
    if (effects.saveSnapshot !== undefined) this.#saveSnapshot(effects.saveSnapshot);
    if (effects.readLog !== undefined) this.#readLog(effects.readLog);
    if (effects.install !== undefined) this.#install(effects.install);
    if (effects.askVersions) around.askVersions();
    if (effects.removed) around.removed();
    around.afterStep();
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
    // A leader that has handed over for its removal learns of the commit from this step, and its caller waits.
    else timers.after(this.#tickMs, () => peers.removePeer(id));
  }

  #readLog({ lo, hi }: LogRange): void {
    this.#ports.log.read(lo, hi, (batch) => this.#events.pushReply({ kind: "logRead", lo, batch }));
  }

  /** Saves a local snapshot after the appends that it covers. Then the log may release what precedes it. */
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

  /** Sends a MsgSnap with the state of the last commit. */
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

  /** The checkpoint comes before the image, because a receiver can add newer rows to an index but cannot remove any. */
  #prepareSnapshot(m: Message): void {
    const { backends } = this.#ports;
    if (backends.prepareImage === undefined || !this.#transfers.mayStart(m.to)) return this.sendSnapshot(m);
    backends.prepareImage(() => {
      // In a later term raft no longer waits for this snapshot, and the image could be newer than its message.
      if (!this.#isStopped && !this.#hasFailed && this.member.term === m.term) this.sendSnapshot(m);
    });
  }

  #install(snapshot: SnapshotMetadata): void {
    this.#ports.logger.info(`applying snapshot at index ${snapshot.index}`);
    this.#installs.add(snapshot);
  }

  /** Readers, watchers and peers switch to the new state; the member does with its next step. */
  #swap(opened: Opened<B>, metadata: SnapshotMetadata): void {
    const { peers, logger } = this.#ports;
    const { machine } = opened;
    this.#left.push({ backend: this.backend, by: metadata });
    this.#state = opened;
    this.watchable.replaceStore(machine.parts.store);
    peers.removeAllPeers();
    for (const { id, peerUrls } of machine.parts.cluster.list()) if (id !== this.id) peers.addPeer(id, peerUrls);
    logger.info(`applied snapshot at index ${metadata.index}`);
    if (!this.push({ kind: "installed", metadata, ...opened })) this.#leave();
  }

  #leave(): void {
    for (const { backend, by } of this.#left.splice(0)) this.#ports.backends.replaced(backend, by);
  }
}
