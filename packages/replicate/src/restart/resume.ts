/**
 * The start after a clean stop. The record of that stop is deleted before the machine gets its files, which change
 * without syncs from then on. So after a crash there is no record, and the state is rebuilt.
 */
import { messageOf, silentLogger } from "@quorate/base";
import { bad, nameOf } from "../check-options.ts";
import { ReplicaError } from "../errors.ts";
import { isEmpty } from "../loop/start-raft.ts";
import type { ReplicaStorage } from "../ports.ts";
import type { QuickRestart, ReplicaOptions } from "../replica.ts";
import { doubtAtStart, lossAtStart } from "./doubts.ts";
import { decodeStopRecord, type StopRecord } from "./stop-record.ts";

const REMEDY =
  "put its newest log back, or replace it. If it is the only voter, use recoverReplica, which loses the missing " +
  "entries unless you recover from a non-voter that has them";

/** The machines of failed starts that may have taken over files. A replay of the log would add to that state. */
const spoiled = new WeakSet<object>();

/**
 * Calls `start` with the record if the machine now has its state. Otherwise the machine is still empty, and `start`
 * gets undefined.
 */
export async function withResumed<Result, Command, Started>(
  options: ReplicaOptions<Result, Command>,
  storage: ReplicaStorage,
  start: (record: StopRecord | undefined) => Started,
): Promise<Started> {
  const { quickRestart, machine } = options;
  if (spoiled.has(machine)) throw bad("a failed start has called this machine's resume(), so start with a new machine");
  if (quickRestart !== undefined && (storage.stopRecord === undefined || storage.savePeerInfo === undefined))
    throw bad("quickRestart needs a storage with stopRecord and savePeerInfo");
  // A run without the option discards the record too, because it may have been meant to rebuild a wrong state.
  const record = await take(options.id, storage);
  if (quickRestart === undefined || isEmpty(storage.restored)) return start(undefined);
  const logger = options.logger ?? silentLogger;
  const rebuild = (doubt: string): Started => {
    logger.warn(`this replica rebuilds its state, because ${doubt}`);
    spoiled.delete(machine);
    return start(undefined);
  };
  if (typeof record === "string") return rebuild(record);
  const doubt = doubtAtStart(record, storage.restored, machine.version);
  if (doubt !== undefined) return rebuild(doubt);
  spoiled.add(machine);
  if (!(await hasResumed(quickRestart, record.token))) return rebuild("resume() has returned false");
  logger.info(`resumed the state at index ${record.index}`);
  const started = start(record);
  spoiled.delete(machine);
  return started;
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
