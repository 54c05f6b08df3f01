/**
 * The replica that a program holds. It checks each call and passes it to the raft member or to its application
 * (replica-application.ts). replica.ts says what the calls guarantee.
 */
import { silentLogger, silentTrace } from "@quorate/base";
import type { Snapshot } from "@quorate/proto";
import { unlessAborted } from "../abort.ts";
import { takeBackup } from "../backup/take-backup.ts";
import {
  callOptionsOf,
  checkCommand,
  checkedUrl,
  checkNames,
  checkType,
  conditionsOf,
  idOf,
  membersOf,
} from "../check-options.ts";
import { ReplicaError } from "../errors.ts";
import { DEFAULT_CLUSTER } from "../identity.ts";
import type { ReadError } from "../loop/linearizable-reads.ts";
import type { ReadyLoop } from "../loop/ready-loop.ts";
import type { OptionsWithMachine } from "../machine-option.ts";
import type { Members } from "../members.ts";
import type {
  AddMemberOptions,
  BackupOptions,
  CallOptions,
  ProposeOptions,
  Replica,
  ReplicaEnd,
  ReplicaOptions,
  ReplicaStatus,
  SnapshotPoint,
} from "../replica.ts";
import { aborted, awaitChange, stopped } from "./call-errors.ts";
import type { Leadership } from "./leadership.ts";
import { memberStatus } from "./member-status.ts";
import { RaftMember } from "./raft-member.ts";
import { ReplicaApplication, type ReplicaParts, type Resuming } from "./replica-application.ts";

const DEFAULTS = { timeoutMs: 7_000, heartbeatMs: 100 };
const CALL_OPTIONS = ["signal", "timeoutMs"] as const;
const PROPOSE_OPTIONS = [...CALL_OPTIONS, "id", "version"] as const;
const NO_OPTIONS: CallOptions = {};

type LeaderTask<Result, Command> = NonNullable<ReplicaOptions<Result, Command>["leaderTask"]>;

export class RunningReplica<Result, Command> implements Replica<Result, Command> {
  readonly members: Members;
  readonly ended: Promise<ReplicaEnd>;
  readonly member: RaftMember<ReadyLoop>;
  readonly leadership: Leadership;
  readonly #options: OptionsWithMachine<Result, Command>;
  readonly #parts: ReplicaParts;
  readonly #application: ReplicaApplication<Result, Command>;
  readonly #timeoutMs: number;

  constructor(options: OptionsWithMachine<Result, Command>, parts: ReplicaParts, resuming: Resuming | undefined) {
    const { leaderTask } = options;
    const snapshotEvery = options.snapshotEvery ?? parts.host.limits.snapshotEntries;
    const timeoutMs = options.timeoutMs ?? DEFAULTS.timeoutMs;
    const tickMs = options.heartbeatMs ?? DEFAULTS.heartbeatMs;
    const runId = parts.host.newRandomId();
    this.#options = options;
    this.#parts = parts;
    this.#timeoutMs = timeoutMs;
    this.#application = new ReplicaApplication(options, parts, {
      runId,
      tickMs,
      timeoutMs,
      resuming,
      member: () => this.member,
      leaderTask: leaderTask && ((term, signal) => this.#runLeaderTask(term, signal, leaderTask)),
    });
    this.members = this.#application.members;
    this.leadership = this.#application.leadership;
    this.member = new RaftMember(
      {
        id: idOf(options.id),
        firstMembers: membersOf(options.members),
        isJoining: options.join ?? false,
        tickMs,
        timeoutMs,
        snapshotCount: snapshotEvery,
        catchUpEntries: Math.ceil(snapshotEvery / 2),
        runId,
        logger: options.logger ?? silentLogger,
        trace: silentTrace,
      },
      { ...parts, application: this.#application },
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
    if (options !== undefined) checkNames("propose", options, PROPOSE_OPTIONS);
    const { signal, timeoutMs = this.#timeoutMs } = this.#admit(options);
    this.#application.refuseIfOutvoted();
    const request = { command: bytes, conditions: options && conditionsOf(options), term, timeoutMs };
    const { result, giveUp } = this.#application.proposals.propose(request);
    return unlessAborted(result, signal, () => giveUp("the signal was aborted"));
  }

  async read(options?: CallOptions): Promise<void> {
    const { signal, timeoutMs } = this.#begin("read", options);
    await unlessAborted(this.member.reads.confirm(timeoutMs), signal, aborted).catch(
      (error: ReadError | ReplicaError) => {
        if (error instanceof ReplicaError) throw error;
        throw error.code === "Stopped"
          ? this.#stopped(error.message)
          : new ReplicaError(error.code, error.message, error);
      },
    );
    // A later command may have failed halfway since the read was confirmed.
    if (this.#application.runner.hasFailed) throw this.#stopped("this replica has ended");
    this.#application.refuseIfOutvoted();
  }

  async addMember(id: number, url: string, options?: AddMemberOptions): Promise<void> {
    if (options !== undefined) checkNames("addMember", options, [...CALL_OPTIONS, "voter"]);
    const { signal, timeoutMs } = this.#admit(options);
    checkType("voter", options?.voter, "boolean");
    const kind = options?.voter === false ? "addNonVoter" : "add";
    await awaitChange(this.member.changes[kind](idOf(id), checkedUrl(url), timeoutMs), signal);
  }

  async promoteMember(id: number, options?: CallOptions): Promise<void> {
    const { signal, timeoutMs } = this.#begin("promoteMember", options);
    await awaitChange(this.member.changes.promote(idOf(id), timeoutMs), signal);
  }

  async removeMember(id: number, options?: CallOptions): Promise<void> {
    const { signal, timeoutMs } = this.#begin("removeMember", options);
    await awaitChange(this.member.changes.remove(idOf(id), timeoutMs), signal);
  }

  async setUrls(urls: Readonly<Record<number, string>>): Promise<void> {
    this.#begin("setUrls", undefined);
    this.member.addresses.set(membersOf(urls));
  }

  async transferLeadership(id: number, options?: CallOptions): Promise<void> {
    const { signal, timeoutMs = this.#timeoutMs } = this.#begin("transferLeadership", options);
    const hold = (): void => this.member.hold.request(idOf(id));
    await unlessAborted(this.member.transfers.to(idOf(id), timeoutMs, signal, hold), signal, aborted);
    hold();
  }

  async snapshot(options?: CallOptions): Promise<SnapshotPoint> {
    return { index: (await this.#takeSnapshot(this.#begin("snapshot", options))).metadata.index };
  }

  backup(options?: BackupOptions): AsyncGenerator<Uint8Array> {
    return takeBackup({
      begin: () => {
        if (options !== undefined) checkNames("backup", options, [...CALL_OPTIONS, "local"]);
        checkType("local", options?.local, "boolean");
        return { ...this.#admit(options), local: options?.local };
      },
      read: (call) => this.read(call),
      takeSnapshot: (call) => this.#takeSnapshot(call),
      member: this.member,
      saved: this.#application.saved,
      cluster: this.#options.cluster ?? DEFAULT_CLUSTER,
      host: this.#parts.host,
      logger: this.#options.logger,
    });
  }

  status(): ReplicaStatus | undefined {
    const status = memberStatus(this.member);
    if (status === undefined) return undefined;
    const { savedIndex, problem } = this.member.loop.snapshots;
    return {
      ...status,
      snapshot: savedIndex === 0 ? undefined : { index: savedIndex, bytes: this.#application.runner.stateBytes },
      snapshotError: problem,
      digestError: this.#application.digestError,
      leaderTaskError: this.leadership.taskError,
      resumed: this.#parts.rebuildReason === undefined,
      rebuildReason: this.#parts.rebuildReason,
      certificateExpiresAt: this.#parts.transport.certificateExpiresAt?.(),
    };
  }

  reportFailedTransfer(index: number, error: unknown): void {
    this.member.loop.snapshots.reportNotReceived(index, error);
  }

  async stop(): Promise<void> {
    this.member.end({ reason: "stopped" });
    this.leadership.update();
    await this.ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Works like `#admit`, for a call that has no options of its own. */
  #begin(call: string, options: CallOptions | undefined): CallOptions {
    if (options !== undefined) checkNames(call, options, CALL_OPTIONS);
    return this.#admit(options);
  }

  /** Checks that a call can begin, and returns its signal and its own timeout. */
  #admit(options: CallOptions | undefined): CallOptions {
    const checked = options === undefined ? NO_OPTIONS : callOptionsOf(options);
    if (this.member.isStopping) throw this.#stopped("this replica has ended");
    if (checked.signal?.aborted) throw aborted(checked.signal.reason);
    return checked;
  }

  #stopped(message: string): ReplicaError {
    return stopped(message, this.member.failure);
  }

  /**
   * Takes a snapshot at the commit index or later. The applied index would not do: after a restart, it lags behind
   * until the replica has applied its log again.
   */
  #takeSnapshot({ signal, timeoutMs }: CallOptions): Promise<Snapshot> {
    const index = this.member.status()?.hardState.commit ?? 0;
    if (index === 0 || this.member.peers.isFounding) throw new ReplicaError("Refused", "this replica has no data yet");
    const saved = unlessAborted(this.member.loop.requestSnapshot(index), signal, aborted);
    if (timeoutMs === undefined) return saved;
    return new Promise((resolve, reject) => {
      const late = (): void => reject(new ReplicaError("TimedOut", "the snapshot was not saved in time"));
      void saved.then(resolve, reject).then(this.#parts.host.after(timeoutMs, late));
    });
  }

  #runLeaderTask(term: number, signal: AbortSignal, leaderTask: LeaderTask<Result, Command>): unknown {
    const propose = (command: Command, options?: ProposeOptions): Promise<Result> =>
      signal.aborted ? Promise.reject(aborted(signal.reason)) : this.#propose(command, options, term);
    return leaderTask({ term, signal, propose });
  }
}
