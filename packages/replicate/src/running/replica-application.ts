/**
 * The library's application on a `RaftMember`. It connects the member's callbacks to the program's state machine, the
 * pending commands and the leader task. The program's own calls arrive in running-replica.ts.
 */
import { EMPTY_BYTES, hasCode, messageOf, silentLogger } from "@quorate/base";
import { type Message, newConfState } from "@quorate/proto";
import { NONE } from "@quorate/raft";
import { idOf } from "../check-options.ts";
import { decodeCommand } from "../commands/command-codec.ts";
import { checkedDigest, MachineRunner } from "../commands/machine-runner.ts";
import { type Outcome, Proposals } from "../commands/proposals.ts";
import { checkConditions } from "../commands/version-gate.ts";
import { ReplicaError } from "../errors.ts";
import type { CommittedEntry } from "../loop/publisher.ts";
import { ReadyLoop, type ReadyLoopDeps, type StartPoint } from "../loop/ready-loop.ts";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import type { OptionsWithMachine } from "../machine-option.ts";
import { type Members, newMembers } from "../members.ts";
import { outvotedError } from "../peers/divergence/majority.ts";
import type { Host, ReplicaStorage, ReplicaTransport, StateStore } from "../ports.ts";
import type { StopRecord } from "../restart/stop-record.ts";
import { suspend } from "../restart/suspend.ts";
import { decodeReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { type LogStretch, longLogFor } from "../snapshots/schedule.ts";
import { type SavedStates, sendSnapshot } from "../snapshots/snapshot-sender.ts";
import { forAnySize } from "../snapshots/state-stream.ts";
import { DiskPressure } from "../storage/disk-pressure.ts";
import { withSpace } from "../storage/disk-space.ts";
import { stopped } from "./call-errors.ts";
import { Leadership } from "./leadership.ts";
import type { Application, Loaded, RaftMember } from "./raft-member.ts";

const DEFAULT_SNAPSHOT_BYTES = 64 * 1024 * 1024;

export type ReplicaParts = {
  readonly host: Host;
  readonly storage: ReplicaStorage;
  readonly transport: ReplicaTransport;
  /** Replaces `storage.states`; see state-claims.ts. */
  readonly states: StateStore | undefined;
  /** Checks the state of the stored snapshot, before the machine gets it. */
  readonly check: (() => Promise<void>) | undefined;
  /** Why this start does not resume the state of a clean stop. */
  readonly rebuildReason: string | undefined;
};

/** The record of the last stop. `checked` resolves once the machine has that state. */
export type Resuming = { readonly record: StopRecord; readonly checked: Promise<void> };

type LeaderTask = (term: number, signal: AbortSignal) => unknown;

type Wiring = {
  readonly runId: Uint8Array;
  readonly tickMs: number;
  readonly timeoutMs: number;
  /** The member is built after its application, so this must not be called before the member's constructor returns. */
  readonly member: () => RaftMember<ReadyLoop>;
  readonly leaderTask: LeaderTask | undefined;
  readonly resuming: Resuming | undefined;
};

export class ReplicaApplication<Result, Command> implements Application<ReadyLoop> {
  readonly members: Members = newMembers();
  readonly version: number;
  readonly usesCodec: boolean;
  readonly runner: MachineRunner<Result, Command>;
  readonly proposals: Proposals<Result>;
  readonly leadership: Leadership;
  readonly #options: OptionsWithMachine<Result, Command>;
  readonly #parts: ReplicaParts;
  readonly #member: Wiring["member"];
  /** The index of the snapshot with which the storage was opened. */
  readonly #storedIndex: number | undefined;
  /** Set until the machine has resumed. The record can be large, so it is dropped then. */
  #resuming: Resuming | undefined;
  #digestError: string | undefined;

  constructor(options: OptionsWithMachine<Result, Command>, parts: ReplicaParts, wiring: Wiring) {
    const { machine, codec } = options;
    this.#options = options;
    this.#parts = parts;
    this.#member = wiring.member;
    this.#resuming = wiring.resuming;
    this.#storedIndex = parts.storage.restored.snapshot?.metadata.index;
    this.version = machine.version ?? 0;
    this.usesCodec = codec !== undefined;
    const logger = options.logger ?? silentLogger;
    const onOutcome = (index: number, outcome: Outcome<Result>): void => {
      if ("thrown" in outcome) this.#member().peers.divergences.outcomes.threw(index);
    };
    this.runner = new MachineRunner({ machine, codec, members: this.members, host: parts.host, onOutcome, logger });
    this.proposals = this.#createProposals(wiring);
    this.leadership = this.#createLeadership(wiring.leaderTask);
  }

  get digestError(): string | undefined {
    return this.#digestError;
  }

  get saved(): SavedStates {
    return { states: this.#parts.states, snapshots: this.#member().loop.snapshots };
  }

  restoreId(): string | undefined {
    return this.runner.restoreId;
  }

  createLoop(deps: Omit<ReadyLoopDeps, "publish">, start: StartPoint): ReadyLoop {
    const minBytes = this.#options.snapshotEveryBytes ?? DEFAULT_SNAPSHOT_BYTES;
    const longLog = (): LogStretch => longLogFor(this.runner.stateBytes, this.#parts.host.limits);
    const { space } = withSpace(this.#parts.storage);
    const pressure =
      space && new DiskPressure(space, this.#parts.host.limits.logReserveBytes, () => this.runner.snapshotBytes);
    const all: ReadyLoopDeps = {
      ...deps,
      publish: (entries) => this.#publish(entries),
      onApplied: (index) => {
        deps.onApplied(index);
        this.#takeDigest(index);
        this.leadership.applied();
      },
      onSlice: (ms) => this.proposals.sliceEnded(ms),
      pressure,
      // Wait until the log has grown by the size of the state, so that snapshots do not dominate the disk writes.
      snapshotBytes: () => Math.max(minBytes, this.runner.stateBytes),
      longLog: this.#options.snapshotEvery === undefined ? longLog : undefined,
      isTransient: (error) => !hasCode(error, "BadMachine") && !this.#member().isStopping,
    };
    return new ReadyLoop(all, start, this.#parts.host);
  }

  async getSnapshot(index: number): Promise<Uint8Array> {
    const { states, storage } = this.#parts;
    const { newest } = this.#member().loop.snapshots;
    if (states === undefined || index !== newest?.metadata.index) {
      const { space, discardState } = withSpace(storage);
      const data = await this.runner.snapshot(index, states);
      await space?.makeRoom(data.length).catch(async (error: unknown) => {
        await discardState?.(index);
        throw error;
      });
      return data;
    }
    // A second snapshot at the same index repairs a state file that has become unreadable. The snapshot on disk
    // stays, so the state must have the format that it names, and needs a file even if it is small.
    const { version, writerVersion } = decodeReplicaSnapshot(newest.data ?? EMPTY_BYTES);
    if (this.runner.snapshotVersion > version && this.version !== writerVersion)
      throw new ReplicaError("Refused", "a snapshot of an older format can be replaced only after the next command");
    return this.runner.snapshot(index, forAnySize(states));
  }

  recover(data: Uint8Array, index: number): unknown {
    const { states, check } = this.#parts;
    this.proposals.restored();
    return this.runner.restore(data, index, states, index === this.#storedIndex ? check : undefined);
  }

  resume(): Loaded | undefined {
    if (this.#resuming === undefined) return undefined;
    const { record, checked } = this.#resuming;
    const { data, index, stateBytes, voters, learners, evidence } = record;
    const confState = newConfState({ voters: voters.map(BigInt), learners: learners.map(BigInt) });
    const loading = Promise.all([this.runner.resume(data, index, stateBytes), checked]).then(() => {
      this.#resuming = undefined;
    });
    return { index, confState, evidence, loading };
  }

  /** Throws if this replica must give its state to nobody, because a majority has another. */
  refuseIfOutvoted(): void {
    const majority = this.#member().peers.divergences.outvotedBy();
    if (majority.length > 0) throw outvotedError(this.#options.id, majority);
  }

  async sendSnapshot(message: Message): Promise<void> {
    this.refuseIfOutvoted();
    const acceptsStreams = this.#member().peers.statusOf(message.to)?.acceptsStreams ?? false;
    return sendSnapshot(message, this.saved, this.#parts.transport, acceptsStreams);
  }

  onLeader(): void {
    this.#followLeader();
  }

  tick(): void {
    this.proposals.tick();
  }

  expire(): void {
    this.#followLeader();
  }

  stop(): Promise<void> {
    const member = this.#member();
    this.leadership.stop();
    const error = stopped("this replica is stopping", member.failure);
    member.loop.snapshots.rejectRequests(error);
    this.runner.stop();
    this.proposals.stop(error.message);
    return new Promise((done) => this.#parts.host.nextTurn(done));
  }

  async suspend(onOverdue: (call: Promise<void>) => void): Promise<void> {
    const { quickRestart, machine, logger } = this.#options;
    const { storage, host } = this.#parts;
    const store = storage.stopRecord;
    // A resume that has failed gives its own reason for the rebuild.
    if (quickRestart === undefined || store === undefined || this.#resuming !== undefined) return;
    // The leader task may still read the machine's files.
    await this.leadership.taskSettled();
    const { runner, version, digestError } = this;
    await suspend({
      member: this.#member(),
      runner,
      quickRestart,
      machine,
      version,
      digestError,
      store,
      host,
      onOverdue,
      logger: logger ?? silentLogger,
    });
  }

  #createProposals({ runId, tickMs, timeoutMs }: Wiring): Proposals<Result> {
    const { host } = this.#parts;
    const { members } = this;
    return new Proposals({
      runId: new DataView(runId.buffer, runId.byteOffset).getBigUint64(0),
      host,
      tickMs,
      timeoutMs,
      allowance: () => this.#member().loop.allowance,
      unapplied: () => this.#member().loop.unapplied,
      appliedTerm: () => this.#member().appliedTerm,
      memberCount: () => members.urls.size,
      propose: (data, term, done) =>
        term === undefined
          ? this.#member().node.propose(data, done)
          : this.#member().node.proposeAsLeader(data, term, done),
      check: (conditions, requestedAt) =>
        checkConditions(conditions, {
          members,
          records: this.#member().peers.records,
          confirmMembers: () => this.#member().recentMembers.confirm(requestedAt),
          commandVersion: this.runner.commandVersion,
          hasLeader: this.#member().leader !== NONE,
          hasWaited: host.now() - requestedAt >= Math.min(ELECTION_TICKS * tickMs, timeoutMs / 2),
        }),
    });
  }

  #createLeadership(task: LeaderTask | undefined): Leadership {
    const { id, onLeaderChange, logger } = this.#options;
    return new Leadership({
      id: idOf(id),
      host: this.#parts.host,
      current: () => {
        const status = this.#member().status();
        return status && { leader: status.lead, term: status.hardState.term };
      },
      appliedTerm: () => this.#member().appliedTerm,
      isStopping: () => this.#member().isStopping,
      onChange: onLeaderChange,
      task,
      onTaskEnded: () => this.proposals.endLeaderTask(),
      logger: logger ?? silentLogger,
    });
  }

  #followLeader(): void {
    this.leadership.update();
    const status = this.#member().status();
    if (status === undefined || status.lead === NONE) return this.proposals.follow(undefined);
    const { id, lead, hardState } = status;
    const { peers, loop } = this.#member();
    this.proposals.follow({
      term: hardState.term,
      isSelf: lead === id,
      receipt: peers.statusOf(lead)?.receipt,
      distanceMs: peers.distances.commitMs(lead) + loop.diskLatency.ms,
    });
  }

  #publish(entries: readonly CommittedEntry[]): void {
    const { divergences } = this.#member().peers;
    for (const { data, index } of entries) {
      const command = decodeCommand(data);
      const outcome = this.runner.apply(command, index);
      // The outcome on a state that a majority does not share would tell the caller something false.
      this.proposals.applied(command.id, divergences.outvotedBy(index).length > 0 ? undefined : outcome);
    }
  }

  /**
   * Records the state's digest if one is due. A failure of `digest` is only reported. All replicas would fail at the
   * same index, so treating it as fatal would stop the whole cluster.
   */
  #takeDigest(index: number): void {
    const { machine, digestEvery, logger } = this.#options;
    if (!digestEvery || index % digestEvery !== 0) return;
    try {
      this.#member().peers.divergences.digests.add(index, checkedDigest(machine.digest?.()));
      this.#digestError = undefined;
    } catch (error) {
      this.#digestError = `the digest at index ${index} failed: ${messageOf(error)}`;
      logger?.error(this.#digestError);
    }
  }
}
