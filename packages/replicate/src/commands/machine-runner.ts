/**
 * Runs the program's state machine. The runner applies each command once, decides whether an exception is fatal, and
 * makes and restores snapshots. It owns all replicated state except the membership. The machine receives copies of
 * commands and snapshots, so it cannot modify the log.
 */
import { isBytes, type Logger, messageOf } from "@quorate/base";
import { nameOf } from "../check-options.ts";
import type { Codec, OwnBytes } from "../codec.ts";
import { Rejection, ReplicaError } from "../errors.ts";
import { fromJson, toJson } from "../json.ts";
import { decodeMembers, encodeMembers, type Members, replaceMembers } from "../members.ts";
import type { Host, StateStore } from "../ports.ts";
import type { Applied, StateMachine } from "../replica.ts";
import { decodeReplicaSnapshot, encodeReplicaSnapshot, type ReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { chunksOf, oneChunk, restoreMachine, saveIfLarge, storedState } from "../snapshots/state-stream.ts";
import type { LoggedCommand } from "./command-codec.ts";
import { CommandIds, type StoredId } from "./command-ids.ts";
import type { Outcome } from "./proposals.ts";
import { Sessions } from "./sessions.ts";

export type MachineRunnerDeps<Result, Command> = {
  readonly machine: StateMachine<Result, Applied<Command>, OwnBytes>;
  readonly codec: Codec<Command, Result> | undefined;
  readonly members: Members;
  readonly host: Pick<Host, "nextTurn" | "limits">;
  /** Called for each command that the machine was given, and so not for duplicates. */
  readonly onOutcome: (index: number, outcome: Outcome<Result>) => void;
  readonly logger: Logger;
};

export function checkedDigest(digest: unknown): string | Uint8Array {
  if (typeof digest === "string" || isBytes(digest)) return digest;
  if (digest instanceof Promise) digest.catch(() => undefined);
  throw new ReplicaError("BadMachine", `digest() gives a string or a Uint8Array, not ${nameOf(digest)}`);
}

function sizeOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

function formatAdvice(own: number): string {
  return (
    ". Upgrade this replica. If the snapshot's format has not changed, the newer machine needs the old number, " +
    `snapshotVersion: ${own}, to allow a rollback; that takes effect with its next snapshot`
  );
}

export class MachineRunner<Result, Command> {
  readonly #deps: MachineRunnerDeps<Result, Command>;
  readonly #sessions: Sessions;
  readonly #ids: CommandIds<Result>;
  #commandVersion = 0;
  #restoreId: string | undefined;
  #stateBytes = 0;
  /** The size of the members and sessions in the last snapshot. */
  #headBytes = 0;
  /** What a character of the ids and results took in the last snapshot. Before the first, it is the most for UTF-8. */
  #bytesPerCharacter = 3;
  #isStopped = false;
  #hasFailed = false;

  constructor(deps: MachineRunnerDeps<Result, Command>) {
    this.#deps = deps;
    this.#ids = new CommandIds(deps.codec ?? {}, deps.host.limits);
    this.#sessions = new Sessions(deps.host.limits.sessions);
  }

  /** The size of the machine's state when it was last saved or restored. */
  get stateBytes(): number {
    return this.#stateBytes;
  }

  /** Estimates the size of a whole snapshot, with the state as it was last saved and the ids as they are now. */
  get snapshotBytes(): number {
    return this.#stateBytes + this.#headBytes + Math.ceil(this.#ids.length * this.#bytesPerCharacter);
  }

  /** True once `apply` has failed, which can leave a command half applied. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** The highest version that any applied command has required. */
  get commandVersion(): number {
    return this.#commandVersion;
  }

  /** The lowest version of the machine that can read this machine's snapshots. */
  get snapshotVersion(): number {
    const { snapshotVersion, version } = this.#deps.machine;
    return snapshotVersion ?? version ?? 0;
  }

  get restoreId(): string | undefined {
    return this.#restoreId;
  }

  /**
   * Applies a command unless it is a duplicate, and returns its outcome. For a duplicate it returns the earlier
   * outcome, or undefined if that is unknown. Throws if this replica must stop.
   */
  apply({ id, conditions, command }: LoggedCommand, index: number): Outcome<Result> | undefined {
    const isNew = this.#sessions.admit(id);
    if (conditions === undefined) return isNew ? this.#run(command, index) : undefined;
    const earlier = conditions.id === "" ? undefined : this.#ids.outcomeOf(conditions.id);
    if (earlier !== undefined || !isNew) return earlier;
    this.#require(conditions.version, `command ${index}`);
    this.#commandVersion = Math.max(this.#commandVersion, conditions.version);
    const outcome = this.#run(command, index);
    if (conditions.id !== "") this.#ids.add(conditions.id, outcome);
    return outcome;
  }

  /** Serializes a snapshot. It captures all state before its first `await`, so commands may be applied meanwhile. */
  snapshot(index: number, states: StateStore | undefined): Promise<Uint8Array> {
    return this.#serialize(() => saveIfLarge(this.#metered(chunksOf(this.#deps.machine.snapshot())), states, index));
  }

  /** Serializes all that a snapshot holds, except for the machine's state. */
  withoutState(): Promise<Uint8Array> {
    return this.#serialize(async () => undefined);
  }

  /**
   * Restores a snapshot. The members and `restoreId` are replaced synchronously, so the caller can use them at once.
   * @param check is awaited before the machine is touched.
   */
  async restore(
    data: Uint8Array,
    index: number,
    states: StateStore | undefined,
    check?: () => Promise<void>,
  ): Promise<void> {
    const { state, idLists } = this.#loadHead(data, index);
    const chunks = this.#metered(state === undefined ? storedState(states, index) : oneChunk(new Uint8Array(state)));
    await check?.();
    await restoreMachine(this.#deps.machine, chunks);
    await this.#loadIds(idLists);
  }

  /** Like `restore`, for the result of `withoutState`. The machine gets its state from its own files. */
  async resume(data: Uint8Array, index: number, stateBytes: number): Promise<void> {
    this.#stateBytes = stateBytes;
    await this.#loadIds(this.#loadHead(data, index).idLists);
  }

  /** Aborts the streams of snapshots that are being saved or restored. */
  stop(): void {
    this.#isStopped = true;
  }

  async #serialize(saveState: () => Promise<Uint8Array | undefined>): Promise<Uint8Array> {
    const { machine, members, host } = this.#deps;
    const head = {
      members: encodeMembers(members),
      sessions: this.#sessions.list(),
      commandVersion: this.#commandVersion,
      version: Math.max(this.#commandVersion, this.snapshotVersion),
      writerVersion: machine.version,
    };
    const [ids, idsLength] = [this.#ids.list(), this.#ids.length];
    const state = await saveState();
    const { idsPerTurn } = host.limits;
    const idLists: Uint8Array[] = [];
    for (let at = 0; at < ids.length; at += idsPerTurn) {
      if (at > 0) await this.#nextTurn();
      idLists.push(toJson(ids.slice(at, at + idsPerTurn)));
    }
    const data = encodeReplicaSnapshot({ ...head, restoreId: this.#restoreId, idLists, state });
    this.#headBytes = data.length - sizeOf(idLists) - (state?.length ?? 0);
    this.#measureIds(idLists, idsLength);
    return data;
  }

  /** Counting the bytes of each result instead would slow every command down. */
  #measureIds(idLists: readonly Uint8Array[], length: number): void {
    if (length > 0) this.#bytesPerCharacter = sizeOf(idLists) / length;
  }

  /** Takes over all that loads at once, and returns the rest. */
  #loadHead(data: Uint8Array, index: number): Pick<ReplicaSnapshot, "state" | "idLists"> {
    const { state, idLists, ...head } = decodeReplicaSnapshot(data);
    replaceMembers(this.#deps.members, decodeMembers(head.members));
    this.#restoreId = head.restoreId;
    this.#require(head.commandVersion, `the snapshot at index ${index}`);
    this.#require(head.version, `the snapshot at index ${index}`, formatAdvice);
    this.#commandVersion = head.commandVersion;
    this.#warnIfNewer(head.writerVersion ?? 0, index);
    this.#sessions.replace(head.sessions);
    this.#headBytes = data.length - sizeOf(idLists) - (state?.length ?? 0);
    return { state, idLists };
  }

  async #loadIds(idLists: readonly Uint8Array[]): Promise<void> {
    this.#ids.clear();
    for (const [i, list] of idLists.entries()) {
      if (i > 0) await this.#nextTurn();
      this.#ids.restore(fromJson(list) as StoredId[]);
    }
    this.#measureIds(idLists, this.#ids.length);
  }

  #require(version: number, what: string, adviceFor?: (own: number) => string): void {
    const own = this.#deps.machine.version ?? 0;
    if (version <= own) return;
    const problem = `${what} needs version ${version} of the state machine; this one has ${own}`;
    throw new ReplicaError("Outdated", problem + (adviceFor?.(own) ?? ""));
  }

  #warnIfNewer(writerVersion: number, index: number): void {
    const own = this.#deps.machine.version ?? 0;
    if (writerVersion <= own) return;
    this.#deps.logger.warn(
      `version ${own} of the state machine restores the snapshot at index ${index}, which version ${writerVersion} wrote; ` +
        "if the format has changed, the state will be wrong, and the newer machine must raise snapshotVersion",
    );
  }

  #run(bytes: Uint8Array, index: number): Outcome<Result> {
    const outcome = this.#outcomeOf(bytes, index);
    this.#deps.onOutcome(index, outcome);
    return outcome;
  }

  #outcomeOf(bytes: Uint8Array, index: number): Outcome<Result> {
    const { machine, codec } = this.#deps;
    const copy = new Uint8Array(bytes);
    let value: Result;
    try {
      value = machine.apply((codec === undefined ? copy : codec.decode(copy)) as Applied<Command>, index);
    } catch (thrown) {
      if (machine.version !== undefined && !(thrown instanceof Rejection)) {
        this.#hasFailed = true;
        const message = `apply() threw something other than a Rejection for command ${index}: ${messageOf(thrown)}`;
        throw new ReplicaError("BadMachine", `${message}; correct apply(), and start the replica again`, thrown);
      }
      return { thrown };
    }
    if (!(value instanceof Promise)) return { value };
    value.catch(() => undefined);
    this.#hasFailed = true;
    throw new ReplicaError("BadMachine", "apply() returned a promise: the next command would not wait for it");
  }

  /** Passes the state's chunks through and counts their bytes. Throws if this replica stops meanwhile. */
  async *#metered(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let count = 0;
    let bytes = 0;
    for await (const chunk of chunks) {
      if (this.#isStopped && count++ > 0) throw new ReplicaError("Stopped", "this replica is stopping");
      bytes += chunk.length;
      yield chunk;
    }
    this.#stateBytes = bytes;
  }

  #nextTurn(): Promise<void> {
    return new Promise((done) => this.#deps.host.nextTurn(done));
  }
}
