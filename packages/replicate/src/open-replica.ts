/**
 * Assembles a replica from its state machine, its ports and a member of a raft group. replica.ts says what it
 * guarantees.
 */
import { crc32c, hasCode, messageOf, silentLogger, silentTrace } from "@quorate/base";
import { NONE, StateType } from "@quorate/raft";
import { unlessAborted } from "./abort.ts";
import type { ChangeError } from "./changes.ts";
import { checkCommand, checkedUrl, checkOptions, conditionsOf, idOf, membersOf, signalOf } from "./check-options.ts";
import { decodeCommand } from "./command-codec.ts";
import { ReplicaError } from "./errors.ts";
import type { ReadError } from "./linearizable-reads.ts";
import { MachineRunner } from "./machine-runner.ts";
import { newMembers } from "./members.ts";
import type { Host, Identity, ReplicaStorage, ReplicaTransport } from "./ports.ts";
import { Proposals } from "./proposals.ts";
import type { CommittedEntry } from "./publisher.ts";
import { type Application, RaftMember } from "./raft-member.ts";
import { ReadyLoop, type ReadyLoopDeps, type StartPoint } from "./ready-loop.ts";
import { receiverFor } from "./receiver.ts";
import type { CallOptions, ProposeOptions, Replica, ReplicaEnd, ReplicaOptions, ReplicaStatus } from "./replica.ts";
import { type SavedStates, sendSnapshot } from "./snapshot-sender.ts";
import { ELECTION_TICKS } from "./start-raft.ts";
import { checkConditions } from "./version-gate.ts";

const DEFAULTS = {
  cluster: "replicate",
  snapshotEvery: 10_000,
  snapshotEveryBytes: 64 * 1024 * 1024,
  timeoutMs: 7_000,
  heartbeatMs: 100,
};
const PROPOSE_OPTIONS = ["id", "version"];

/** Resolves once the state is restored and others can reach the replica. If it throws, nothing is left running. */
export async function openReplica<Result, Command = Uint8Array>(
  options: ReplicaOptions<Result, Command>,
  host: Host,
): Promise<Replica<Result, Command>> {
  checkOptions(options);
  const url = membersOf(options.members).get(idOf(options.id)) as string;
  const clusterId = BigInt(crc32c(new TextEncoder().encode(options.cluster ?? DEFAULTS.cluster)));
  const identity: Identity = { id: idOf(options.id), clusterId, url, logger: options.logger ?? silentLogger };
  const storage = await options.storage(identity);
  let transport: ReplicaTransport | undefined;
  let running: RunningReplica<Result, Command> | undefined;
  try {
    transport = await options.transport(
      identity,
      receiverFor(() => running?.member, storage.states),
    );
    running = new RunningReplica(options, { host, storage, transport });
  } catch (error) {
    await transport?.close();
    await storage.close();
    throw error;
  }
  await running.member.restored();
  return running;
}

type Parts = { readonly host: Host; readonly storage: ReplicaStorage; readonly transport: ReplicaTransport };

class RunningReplica<Result, Command> implements Replica<Result, Command> {
  readonly members = newMembers();
  readonly member: RaftMember;
  readonly #options: ReplicaOptions<Result, Command>;
  readonly #parts: Parts;
  readonly #runner: MachineRunner<Result, Command>;
  readonly #proposals: Proposals<Result>;
  readonly #timeoutMs: number;
  /** The constructor of the member creates it. */
  #loop!: ReadyLoop;
  #notified = { leader: NONE, term: 0 };

  constructor(options: ReplicaOptions<Result, Command>, parts: Parts) {
    const { machine, codec } = options;
    const snapshotEvery = options.snapshotEvery ?? DEFAULTS.snapshotEvery;
    const timeoutMs = options.timeoutMs ?? DEFAULTS.timeoutMs;
    const tickMs = options.heartbeatMs ?? DEFAULTS.heartbeatMs;
    const { host, storage } = parts;
    const { members } = this;
    const origin = host.newOrigin();
    this.#options = options;
    this.#parts = parts;
    this.#timeoutMs = timeoutMs;
    const onThrown = (index: number): void => this.member.peers.outcomes.threw(index);
    this.#runner = new MachineRunner({ machine, codec, members, states: storage.states, host, onThrown });
    this.#proposals = new Proposals({
      origin: new DataView(origin.buffer, origin.byteOffset).getBigUint64(0),
      now: host.now,
      timeoutMs,
      propose: (data, done) => this.member.node.propose(data, done),
      check: (conditions, waitedMs) => {
        const { peers, leader } = this.member;
        const hasWaited = waitedMs >= Math.min(ELECTION_TICKS * tickMs, timeoutMs / 2);
        return checkConditions(conditions, { members, peers, hasLeader: leader !== NONE, hasWaited });
      },
    });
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
        logger: options.logger ?? silentLogger,
        trace: silentTrace,
      },
      { ...parts, application: this.#application() },
    );
  }

  get ended(): Promise<ReplicaEnd> {
    return this.member.ended;
  }

  async propose(command: Command, options?: ProposeOptions): Promise<Result> {
    const { codec } = this.#options;
    const bytes = codec === undefined ? command : codec.encode(command);
    checkCommand(bytes);
    const signal = this.#begin("propose", options, PROPOSE_OPTIONS);
    const { result, giveUp } = this.#proposals.propose(bytes, options && conditionsOf(options));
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
    if (!this.member.knownMembers.urls.has(idOf(id)))
      throw new ReplicaError("Refused", `member ${id} is not in the cluster`);
    await unlessAborted(this.member.transfers.to(idOf(id), this.#timeoutMs), signal, aborted);
  }

  status(): ReplicaStatus | undefined {
    const status = this.member.status();
    if (status === undefined) return undefined;
    const { id, lead, raftState, hardState } = status;
    const { peers, knownMembers } = this.member;
    const records = [...knownMembers.urls.keys()].map((member) => [member, peers.recordOf(member)?.version] as const);
    return {
      id: Number(id),
      role: ROLES[raftState],
      leader: lead === NONE ? undefined : Number(lead),
      term: hardState.term,
      committed: hardState.commit,
      applied: this.member.appliedIndex,
      members: Object.fromEntries(knownMembers.urls),
      learners: [...knownMembers.learners].map(Number),
      versions: Object.fromEntries(records.filter(([, version]) => version !== undefined)),
      diverged: [...peers.differences].map(([member, difference]) => ({ member: Number(member), ...difference })),
    };
  }

  async stop(): Promise<void> {
    this.member.end({ reason: "stopped" });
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

  /** Names the failure, because a program may not be watching `ended`. */
  #stopped(message: string): ReplicaError {
    const { failure } = this.member;
    return new ReplicaError("Stopped", failure === undefined ? message : `${message}: ${messageOf(failure)}`, failure);
  }

  #application(): Application {
    return {
      members: this.members,
      version: this.#options.machine.version ?? 0,
      createLoop: (deps, start) => this.#createLoop(deps, start),
      getSnapshot: (index) => this.#runner.snapshot(index),
      recover: (data, index) => this.#runner.restore(data, index),
      sendSnapshot: (message) => {
        const acceptsStreams = this.member.peers.statusOf(message.to)?.acceptsStreams ?? false;
        return sendSnapshot(message, this.#saved, this.#parts.transport, acceptsStreams);
      },
      onLeader: (leader) => {
        this.#notifyLeaderChange(leader);
        if (leader !== NONE) this.#proposals.leaderChanged();
      },
      expire: () => this.#proposals.expire(),
      stop: () => {
        this.#notifyLeaderChange(NONE);
        this.#runner.stop();
        this.#proposals.stop(this.#stopped("this replica is stopping").message);
        return new Promise((done) => this.#parts.host.nextTurn(done));
      },
    };
  }

  #createLoop(deps: Omit<ReadyLoopDeps, "publish">, start: StartPoint): ReadyLoop {
    const minBytes = this.#options.snapshotEveryBytes ?? DEFAULTS.snapshotEveryBytes;
    const all: ReadyLoopDeps = {
      ...deps,
      publish: (entries) => this.#publish(entries),
      // Snapshots by size thus write about as many bytes as the log does, however large the state is.
      snapshotBytes: () => Math.max(minBytes, this.#runner.stateBytes),
      isTransient: (error) => !hasCode(error, "BadMachine") && !this.member.isStopping,
    };
    this.#loop = new ReadyLoop(all, start, this.#parts.host);
    return this.#loop;
  }

  get #saved(): SavedStates {
    return { states: this.#parts.storage.states, snapshots: this.#loop.snapshots };
  }

  #publish(entries: readonly CommittedEntry[]): void {
    for (const { data, index } of entries) {
      const command = decodeCommand(data);
      this.#proposals.applied(command.id, this.#runner.apply(command, index));
    }
  }

  /** The listener runs in a turn of its own, so that neither its calls nor its exceptions disturb raft. */
  #notifyLeaderChange(leader: bigint): void {
    const { onLeaderChange, id } = this.#options;
    const term = this.member.status()?.hardState.term ?? this.#notified.term;
    if (leader === this.#notified.leader && (leader === NONE || term === this.#notified.term)) return;
    this.#notified = { leader, term };
    const event = { leader: leader === NONE ? undefined : Number(leader), isLeader: leader === BigInt(id), term };
    if (onLeaderChange) this.#parts.host.nextTurn(() => onLeaderChange(event));
  }
}

const MAY_TAKE_EFFECT = "the change may still take effect";

const ROLES = {
  [StateType.Follower]: "follower",
  [StateType.Candidate]: "candidate",
  [StateType.PreCandidate]: "candidate",
  [StateType.Leader]: "leader",
} as const;

function aborted(reason: unknown): ReplicaError {
  return new ReplicaError("Aborted", "the signal was aborted", reason);
}

async function awaitChange(change: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  const unknown = (): ReplicaError => new ReplicaError("OutcomeUnknown", `the signal was aborted; ${MAY_TAKE_EFFECT}`);
  await unlessAborted(change, signal, unknown).catch((error: ChangeError | ReplicaError) => {
    throw changeError(error);
  });
}

/** A change is proposed until it is applied, so one that timed out or was stopped may be in the log. */
function changeError(error: ChangeError | ReplicaError): ReplicaError {
  if (error instanceof ReplicaError) return error;
  if (error.code === "Refused" || error.code === "Busy") return new ReplicaError(error.code, error.message, error);
  const why = error.code === "Stopped" ? "this replica is stopping" : "the change timed out";
  return new ReplicaError("OutcomeUnknown", `${why}; ${MAY_TAKE_EFFECT}`, error);
}
