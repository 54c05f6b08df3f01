/**
 * The start after a clean stop. The record of that stop is deleted before the machine gets its files, which change
 * without syncs from then on. So after a crash there is no record, and the state is rebuilt.
 *
 * The replica already votes while its machine resumes, and raft then counts the entries up to the stop as applied. That
 * cannot be undone. So if the machine does not get the state of the stop, the replica ends and is opened again.
 */
import { messageOf } from "@quorate/base";
import { bad, isMaker, nameOf } from "../check-options.ts";
import { checkedDigest } from "../commands/machine-runner.ts";
import { ReplicaError } from "../errors.ts";
import { isEmpty } from "../loop/start-raft.ts";
import { type OptionsWithMachine, withMachine } from "../machine-option.ts";
import { checksumOf } from "../peers/divergence/digests.ts";
import type { ReplicaStorage } from "../ports.ts";
import type { QuickRestart, ReplicaOptions, StateMachine } from "../replica.ts";
import { doubtAtStart, lossAtStart } from "./doubts.ts";
import { decodeStopRecord, type StopRecord } from "./stop-record.ts";

const REMEDY =
  "put its newest log back, or replace it. If it is the only voter, use recoverReplica, which loses the missing " +
  "entries unless you recover from a non-voter that has them";

/** The machines that may have taken over files in a failed resume. A replay of the log would add to that state. */
const spoiled = new WeakSet<object>();

/** Ends a replica whose state must be rebuilt after all. The program never sees it. */
export class NotResumed extends Error {}

/** What one start knows about its machine and its last stop. It lasts across the attempts to open the replica. */
export class Restart<Result, Command, Machine> {
  readonly #given: ReplicaOptions<Result, Command, Machine>;
  #options: OptionsWithMachine<Result, Command> | undefined;
  #rebuildReason: string | undefined;
  /** The digest that the first machine had before its `resume`. It is undefined if `digest` has thrown. */
  #emptyDigest: number | undefined;

  constructor(options: ReplicaOptions<Result, Command, Machine>) {
    this.#given = options;
  }

  /** Why the state is rebuilt. It is undefined while the start can still resume, and once it has. */
  get rebuildReason(): string | undefined {
    return this.#rebuildReason;
  }

  /** Returns the options with an empty machine. Call this only while the storage is locked. */
  async options(): Promise<OptionsWithMachine<Result, Command>> {
    if (this.#options !== undefined && !spoiled.has(this.#options.machine)) return this.#options;
    const options = await withMachine(this.#given);
    if (spoiled.has(options.machine))
      throw bad("a failed start has called this machine's resume(), so start with a new machine");
    // A new object can still have the old state, in a variable outside the function or in a file.
    if (this.#options !== undefined && digestIfAny(options.machine) !== this.#emptyDigest)
      throw new ReplicaError("BadMachine", "the function `machine` must return an empty machine at each call");
    this.#options = options;
    return options;
  }

  /** Deletes the record of the last stop, and returns it if the machine may resume. */
  async takeRecord(storage: ReplicaStorage): Promise<StopRecord | undefined> {
    const { id, quickRestart, machine } = this.#options!;
    if (quickRestart !== undefined && (storage.stopRecord === undefined || storage.savePeerInfo === undefined))
      throw bad("quickRestart needs a storage with stopRecord and savePeerInfo");
    // A run without the option discards the record too, because it may have been meant to rebuild a wrong state.
    const record = await take(id, storage);
    if (quickRestart === undefined) this.#rebuildReason = "it runs without the option quickRestart";
    else if (isEmpty(storage.restored)) this.#rebuildReason = "its storage is empty";
    else if (typeof record === "string") this.#rebuild(record);
    else this.#rebuild(doubtAtStart(record, storage.restored, machine));
    return this.#rebuildReason === undefined ? (record as StopRecord) : undefined;
  }

  /** Resolves if the machine now has the state of the stop. Throws `NotResumed` if this start can still rebuild it. */
  async resume(record: StopRecord): Promise<void> {
    const { machine, logger } = this.#options!;
    spoiled.add(machine);
    const doubt = await this.#resumeChecked(record).catch((error: unknown) => {
      if (!isMaker(this.#given.machine, "snapshot")) throw error;
      return `its resume has failed: ${messageOf(error)}`;
    });
    if (doubt === undefined) return logger?.info(`resumed the state at index ${record.index}`);
    this.#rebuild(doubt);
    throw new NotResumed(doubt);
  }

  /** Returns a doubt if the machine is still empty, and throws if it has a wrong state. */
  async #resumeChecked({ token, digest }: StopRecord): Promise<string | undefined> {
    const { machine, quickRestart } = this.#options!;
    this.#emptyDigest = digestIfAny(machine);
    const isResumed = await hasResumed(quickRestart!, token);
    if (isResumed && digestOf(machine) !== digest)
      throw this.#wrongState("after resume(), the digest differs from that at the stop");
    if (!isResumed && digestIfAny(machine) !== this.#emptyDigest)
      throw this.#wrongState("resume() has changed the machine, and returned false");
    spoiled.delete(machine);
    return isResumed ? undefined : "resume() has returned false";
  }

  #wrongState(problem: string): ReplicaError {
    const advice = "; the next start rebuilds the state. If the option `machine` is a function, the same start does";
    return new ReplicaError("BadMachine", isMaker(this.#given.machine, "snapshot") ? problem : problem + advice);
  }

  /** The first doubt counts. A later attempt would only find that the record is gone. */
  #rebuild(doubt: string | undefined): void {
    if (doubt === undefined || this.#rebuildReason !== undefined) return;
    this.#rebuildReason = doubt;
    this.#given.logger?.warn(`this replica rebuilds its state, because ${doubt}`);
  }
}

type Digesting = Pick<StateMachine<unknown>, "digest">;

/** Returns the checksum of the machine's digest, or undefined if the machine has no such function. */
export function digestOf(machine: Digesting): number | undefined {
  return machine.digest && checksumOf(checkedDigest(machine.digest()));
}

/** A digest may throw for an empty machine, because a replica takes no other digest before the first entry. */
function digestIfAny(machine: Digesting): number | undefined {
  try {
    return digestOf(machine);
  } catch {
    return undefined;
  }
}

/** Deletes the record and returns it, or why there is none. A record that proves a loss stays, and fails each start. */
async function take(id: number, { stopRecord, restored }: ReplicaStorage): Promise<StopRecord | string> {
  const unusable = (error: unknown): string => `the record of its stop cannot be used: ${messageOf(error)}`;
  const record = await read(stopRecord).catch(unusable);
  const loss = typeof record === "string" ? undefined : lossAtStart(record, restored);
  if (loss !== undefined) throw new ReplicaError("LostData", `replica ${id} has lost data: ${loss}; ${REMEDY}`);
  return (await stopRecord?.remove().then(() => undefined, unusable)) ?? record;
}

async function read(store: ReplicaStorage["stopRecord"]): Promise<StopRecord | string> {
  const bytes = await store?.read();
  return bytes === undefined ? "its last stop has not suspended it" : decodeStopRecord(bytes);
}

export async function hasResumed(quickRestart: QuickRestart, token: string): Promise<boolean> {
  const result: unknown = await quickRestart.resume(token);
  if (typeof result === "boolean") return result;
  throw new ReplicaError("BadMachine", `resume() gives true or false, not ${nameOf(result)}`);
}
