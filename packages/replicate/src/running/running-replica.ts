/** Assembles a replica from its state machine, storage, transport and raft node. replica.ts says what it guarantees. */
import { EMPTY_BYTES, hasCode, messageOf, silentLogger, silentTrace, toHex } from "@quorate/base";
import type { Snapshot } from "@quorate/proto";
import { NONE } from "@quorate/raft";
import { unlessAborted } from "../abort.ts";
import { encodeBackup } from "../backup/backup-format.ts";
import { checkCommand, checkedUrl, conditionsOf, idOf, membersOf, signalOf } from "../check-options.ts";
import { decodeCommand } from "../commands/command-codec.ts";
import { checkedDigest, MachineRunner } from "../commands/machine-runner.ts";
import { type Outcome, Proposals } from "../commands/proposals.ts";
import { checkConditions } from "../commands/version-gate.ts";
import { ReplicaError } from "../errors.ts";
import { DEFAULT_CLUSTER } from "../identity.ts";
import type { ReadError } from "../loop/linearizable-reads.ts";
import type { CommittedEntry } from "../loop/publisher.ts";
import { ReadyLoop, type ReadyLoopDeps, type StartPoint } from "../loop/ready-loop.ts";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import { type Members, newMembers } from "../members.ts";
import type { ChangeError } from "../membership/changes.ts";
import type { Host, ReplicaStorage, ReplicaTransport, StateStore } from "../ports.ts";
import type {
  CallOptions,
  ProposeOptions,
  Replica,
  ReplicaEnd,
  ReplicaOptions,
  ReplicaStatus,
  SnapshotPoint,
} from "../replica.ts";
import { decodeReplicaSnapshot, encodeReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { type LogStretch, longLogFor } from "../snapshots/schedule.ts";
import { readSavedState, type SavedStates, sendSnapshot } from "../snapshots/snapshot-sender.ts";
import { continued, forAnySize, oneChunk } from "../snapshots/state-stream.ts";
import { DiskPressure } from "../storage/disk-pressure.ts";
import { withSpace } from "../storage/disk-space.ts";
import { Leadership } from "./leadership.ts";
import { memberStatus } from "./member-status.ts";
import { type Application, RaftMember } from "./raft-member.ts";

const DEFAULTS = {
  snapshotEveryBytes: 64 * 1024 * 1024,
  timeoutMs: 7_000,
  heartbeatMs: 100,
};
const PROPOSE_OPTIONS = ["id", "version"];

type Parts = {
  readonly host: Host;
  readonly storage: ReplicaStorage;
  readonly transport: ReplicaTransport;
  /** Replaces `storage.states`; see state-claims.ts. */
  readonly states: StateStore | undefined;
  /** Checks the state of the stored snapshot, before the machine gets it. */
  readonly check: (() => Promise<void>) | undefined;
};

export class RunningReplica<Result, Command> implements Replica<Result, Command> {
  readonly members: Members = newMembers();
  readonly ended: Promise<ReplicaEnd>;
  readonly member: RaftMember;
  readonly leadership: Leadership;
  readonly #options: ReplicaOptions<Result, Command>;
  readonly #parts: Parts;
  readonly #runner: MachineRunner<Result, Command>;
  readonly #proposals: Proposals<Result>;
  readonly #timeoutMs: number;
  #digestError: string | undefined;
  /** Set by `#createLoop`, which the constructor of `RaftMember` calls. */
  #loop!: ReadyLoop;

  constructor(options: ReplicaOptions<Result, Command>, parts: Parts) {
    const { machine, codec } = options;
    const snapshotEvery = options.snapshotEvery ?? parts.host.limits.snapshotEntries;
    const timeoutMs = options.timeoutMs ?? DEFAULTS.timeoutMs;
    const tickMs = options.heartbeatMs ?? DEFAULTS.heartbeatMs;
    const { host } = parts;
    const { members } = this;
    const origin = host.newOrigin();
    this.#options = options;
    this.#parts = parts;
    this.#timeoutMs = timeoutMs;
    const logger = options.logger ?? silentLogger;
    const onOutcome = (index: number, outcome: Outcome<Result>): void => {
      if ("thrown" in outcome) this.member.peers.divergences.outcomes.threw(index);
    };
    this.#runner = new MachineRunner({ machine, codec, members, host, onOutcome, logger });
    this.#proposals = new Proposals({
      origin: new DataView(origin.buffer, origin.byteOffset).getBigUint64(0),
      host,
      tickMs,
      timeoutMs,
      allowance: () => this.#loop.allowance,
      unapplied: () => this.#loop.unapplied,
      appliedTerm: () => this.member.appliedTerm,
      memberCount: () => members.urls.size,
      propose: (data, term, done) =>
        term === undefined ? this.member.node.propose(data, done) : this.member.node.proposeAsLeader(data, term, done),
      check: (conditions, requestedAt) =>
        checkConditions(conditions, {
          members,
          records: this.member.peers.records,
          confirmMembers: () => this.member.barrier.confirm(requestedAt),
          commandVersion: this.#runner.commandVersion,
          hasLeader: this.member.leader !== NONE,
          hasWaited: host.now() - requestedAt >= Math.min(ELECTION_TICKS * tickMs, timeoutMs / 2),
        }),
    });
    this.leadership = this.#createLeadership();
    this.member = new RaftMember(
      {
        id: idOf(options.id),
        firstMembers: membersOf(options.members),
        isJoining: options.join ?? false,
        tickMs,
        timeoutMs,
        snapshotCount: snapshotEvery,
        catchUpEntries: Math.ceil(snapshotEvery / 2),
        origin,
        logger,
        trace: silentTrace,
      },
      { ...parts, application: this.#application() },
    );
    this.ended = this.member.ended.then((end) => this.leadership.taskSettled().then(() => end));
  }

  propose(command: Command, options?: ProposeOptions): Promise<Result> {
    return this.#propose(command, options, undefined);
  }

  async #propose(command: Command, options: ProposeOptions | undefined, term: number | undefined): Promise<Result> {
    const { codec } = this.#options;
    const bytes = codec === undefined ? command : codec.encode(command);
    checkCommand(bytes);
    const signal = this.#begin("propose", options, PROPOSE_OPTIONS);
    const request = {
      command: bytes,
      conditions: options && conditionsOf(options),
      term,
      hasSignal: signal !== undefined,
    };
    const { result, giveUp } = this.#proposals.propose(request);
    return unlessAborted(result, signal, () => giveUp("the signal was aborted"));
  }

  async read(options?: CallOptions): Promise<void> {
    const signal = this.#begin("read", options);
    await unlessAborted(this.member.reads.confirm(), signal, aborted).catch((error: ReadError | ReplicaError) => {
      if (error instanceof ReplicaError) throw error;
      throw error.code === "Stopped"
        ? this.#stopped(error.message)
        : new ReplicaError(error.code, error.message, error);
    });
    // A later command may have failed halfway since the read was confirmed.
    if (this.#runner.hasFailed) throw this.#stopped("this replica has ended");
  }

  async addMember(id: number, url: string, options?: CallOptions): Promise<void> {
    const signal = this.#begin("addMember", options);
    await awaitChange(this.member.changes.add(idOf(id), checkedUrl(url)), signal);
  }

  async removeMember(id: number, options?: CallOptions): Promise<void> {
    const signal = this.#begin("removeMember", options);
    await awaitChange(this.member.changes.remove(idOf(id)), signal);
  }

  async transferLeadership(id: number, options?: CallOptions): Promise<void> {
    const signal = this.#begin("transferLeadership", options);
    await unlessAborted(this.member.transfers.to(idOf(id), this.#timeoutMs, signal), signal, aborted);
  }

  async snapshot(options?: CallOptions): Promise<SnapshotPoint> {
    return { index: (await this.#takeSnapshot(this.#begin("snapshot", options))).metadata.index };
  }

  async *backup(options?: CallOptions): AsyncGenerator<Uint8Array> {
    const signal = this.#begin("backup", options);
    const { data, metadata } = await this.#takeSnapshot(signal);
    const { index } = metadata;
    const diverged = this.member.peers.divergences.list().map(({ member }) => member);
    if (diverged.length > 0)
      this.#options.logger?.warn(
        `this backup may have a wrong state: its replica has diverged from member ${diverged.join(", ")}`,
      );
    const parts = decodeReplicaSnapshot(data ?? EMPTY_BYTES);
    const id = toHex(this.#parts.host.newOrigin());
    const term = this.member.status()?.hardState.term ?? metadata.term;
    const state = parts.state === undefined ? readSavedState(this.#saved, index) : oneChunk(parts.state);
    try {
      const chunks = encodeBackup(
        {
          header: { id, cluster: this.#options.cluster ?? DEFAULT_CLUSTER, index, term },
          data: encodeReplicaSnapshot({ ...parts, state: undefined }),
          // Read the first chunk now, to open the state's file before a newer snapshot can delete it.
          state: continued(state, await state.next()),
        },
        this.#parts.host.limits.blockBytes,
      );
      for await (const chunk of chunks) {
        if (signal?.aborted) throw aborted(signal.reason);
        yield chunk;
      }
    } finally {
      await state.return(undefined);
    }
  }

  status(): ReplicaStatus | undefined {
    const status = memberStatus(this.member);
    if (status === undefined) return undefined;
    const { savedIndex, problem } = this.#loop.snapshots;
    return {
      ...status,
      snapshot: savedIndex === 0 ? undefined : { index: savedIndex, bytes: this.#runner.stateBytes },
      snapshotError: problem,
      digestError: this.#digestError,
      leaderTaskError: this.leadership.taskError,
      certificateExpiresAt: this.#parts.transport.certificateExpiresAt?.(),
    };
  }

  reportFailedTransfer(index: number, error: unknown): void {
    this.#loop.snapshots.reportNotReceived(index, error);
  }

  async stop(): Promise<void> {
    this.member.end({ reason: "stopped" });
    this.leadership.update();
    await this.ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Checks that a call can begin, and returns its signal. */
  #begin(call: string, options: CallOptions | undefined, others?: readonly string[]): AbortSignal | undefined {
    const signal = options === undefined ? undefined : signalOf(call, options, others);
    if (this.member.isStopping) throw this.#stopped("this replica has ended");
    if (signal?.aborted) throw aborted(signal.reason);
    return signal;
  }

  /**
   * Returns a `Stopped` error. It includes the replica's failure, if any, because the program may not await `ended`.
   */
  #stopped(message: string): ReplicaError {
    const { failure } = this.member;
    return new ReplicaError("Stopped", failure === undefined ? message : `${message}: ${messageOf(failure)}`, failure);
  }

  /**
   * Takes a snapshot at the commit index or later. The applied index would not do: after a restart, it lags behind
   * until the replica has applied its log again.
   */
  #takeSnapshot(signal: AbortSignal | undefined): Promise<Snapshot> {
    const index = this.member.status()?.hardState.commit ?? 0;
    if (index === 0 || this.member.peers.isFounding) throw new ReplicaError("Refused", "this replica has no data yet");
    return unlessAborted(this.#loop.requestSnapshot(index), signal, aborted);
  }

  #createLeadership(): Leadership {
    const { id, onLeaderChange, leaderTask, logger } = this.#options;
    const task = (term: number, signal: AbortSignal): unknown => {
      const propose = (command: Command, options?: ProposeOptions): Promise<Result> =>
        signal.aborted ? Promise.reject(aborted(signal.reason)) : this.#propose(command, options, term);
      return leaderTask?.({ term, signal, propose });
    };
    return new Leadership({
      id: idOf(id),
      host: this.#parts.host,
      current: () => {
        const status = this.member.status();
        return status && { leader: status.lead, term: status.hardState.term };
      },
      appliedTerm: () => this.member.appliedTerm,
      isStopping: () => this.member.isStopping,
      onChange: onLeaderChange,
      task: leaderTask && task,
      onTaskEnded: () => this.#proposals.endLeaderTask(),
      logger: logger ?? silentLogger,
    });
  }

  #application(): Application {
    const { states, storage, check } = this.#parts;
    const storedIndex = storage.restored.snapshot?.metadata.index;
    return {
      members: this.members,
      version: this.#options.machine.version ?? 0,
      usesCodec: this.#options.codec !== undefined,
      restoreId: () => this.#runner.restoreId,
      createLoop: (deps, start) => this.#createLoop(deps, start),
      getSnapshot: (index) => this.#serialize(index),
      recover: (data, index) => {
        this.#proposals.restored();
        return this.#runner.restore(data, index, states, index === storedIndex ? check : undefined);
      },
      sendSnapshot: (message) => {
        const acceptsStreams = this.member.peers.statusOf(message.to)?.acceptsStreams ?? false;
        return sendSnapshot(message, this.#saved, this.#parts.transport, acceptsStreams);
      },
      onLeader: () => this.#followLeader(),
      tick: () => this.#proposals.tick(),
      expire: () => this.#followLeader(),
      stop: () => {
        this.leadership.stop();
        this.#loop.snapshots.rejectRequests(this.#stopped("this replica is stopping"));
        this.#runner.stop();
        this.#proposals.stop(this.#stopped("this replica is stopping").message);
        return new Promise((done) => this.#parts.host.nextTurn(done));
      },
    };
  }

  #followLeader(): void {
    this.leadership.update();
    const status = this.member.status();
    if (status === undefined || status.lead === NONE) return this.#proposals.follow(undefined);
    const { id, lead, hardState } = status;
    const { peers } = this.member;
    this.#proposals.follow({
      term: hardState.term,
      isSelf: lead === id,
      receipt: peers.statusOf(lead)?.receipt,
      distanceMs: peers.distances.commitMs(lead),
    });
  }

  async #serialize(index: number): Promise<Uint8Array> {
    const { states, storage } = this.#parts;
    const { newest } = this.#loop.snapshots;
    if (states === undefined || index !== newest?.metadata.index) {
      const { space, discardState } = withSpace(storage);
      const data = await this.#runner.snapshot(index, states);
      await space?.makeRoom(data.length).catch(async (error: unknown) => {
        await discardState?.(index);
        throw error;
      });
      return data;
    }
    // A second snapshot at the same index repairs a state file that has become unreadable. The snapshot on disk
    // stays, so the state must have the format that it names, and needs a file even if it is small.
    if ((this.#options.machine.snapshotVersion ?? 0) > decodeReplicaSnapshot(newest.data ?? EMPTY_BYTES).version)
      throw new ReplicaError("Refused", "a snapshot of an older format can be replaced only after the next command");
    return this.#runner.snapshot(index, forAnySize(states));
  }

  #createLoop(deps: Omit<ReadyLoopDeps, "publish">, start: StartPoint): ReadyLoop {
    const minBytes = this.#options.snapshotEveryBytes ?? DEFAULTS.snapshotEveryBytes;
    const longLog = (): LogStretch => longLogFor(this.#runner.stateBytes, this.#parts.host.limits);
    const { space } = withSpace(this.#parts.storage);
    const pressure =
      space && new DiskPressure(space, this.#parts.host.limits.logReserveBytes, () => this.#runner.stateBytes);
    const all: ReadyLoopDeps = {
      ...deps,
      publish: (entries) => this.#publish(entries),
      onApplied: (index) => {
        deps.onApplied(index);
        this.#takeDigest(index);
        this.leadership.applied();
      },
      onSlice: (ms) => this.#proposals.sliceEnded(ms),
      pressure,
      // Wait until the log has grown by the size of the state, so that snapshots do not dominate the disk writes.
      snapshotBytes: () => Math.max(minBytes, this.#runner.stateBytes),
      longLog: this.#options.snapshotEvery === undefined ? longLog : undefined,
      isTransient: (error) => !hasCode(error, "BadMachine") && !this.member.isStopping,
    };
    this.#loop = new ReadyLoop(all, start, this.#parts.host);
    return this.#loop;
  }

  get #saved(): SavedStates {
    return { states: this.#parts.states, snapshots: this.#loop.snapshots };
  }

  #publish(entries: readonly CommittedEntry[]): void {
    for (const { data, index } of entries) {
      const command = decodeCommand(data);
      this.#proposals.applied(command.id, this.#runner.apply(command, index));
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
      this.member.peers.divergences.digests.add(index, checkedDigest(machine.digest?.()));
      this.#digestError = undefined;
    } catch (error) {
      this.#digestError = `the digest at index ${index} failed: ${messageOf(error)}`;
      logger?.error(this.#digestError);
    }
  }
}

const MAY_TAKE_EFFECT = "the change may still take effect";

function aborted(reason: unknown): ReplicaError {
  return new ReplicaError("Aborted", "the signal was aborted", reason);
}

async function awaitChange(change: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  const unknown = (): ReplicaError => new ReplicaError("OutcomeUnknown", `the signal was aborted; ${MAY_TAKE_EFFECT}`);
  await unlessAborted(change, signal, unknown).catch((error: ChangeError | ReplicaError) => {
    throw changeError(error);
  });
}

/**
 * Converts the error of a membership change. After a timeout or a stop, the change may already be in the log, so the
 * error becomes `OutcomeUnknown`.
 */
function changeError(error: ChangeError | ReplicaError): ReplicaError {
  if (error instanceof ReplicaError) return error;
  if (error.code === "Refused" || error.code === "Busy") return new ReplicaError(error.code, error.message, error);
  const why = error.code === "Stopped" ? "this replica is stopping" : "the change timed out";
  return new ReplicaError("OutcomeUnknown", `${why}; ${MAY_TAKE_EFFECT}`, error);
}
