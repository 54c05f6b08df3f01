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
import { decodeStopRecord, encodeStopRecord, type StopRecord } from "./stop-record.ts";

/** The machines whose `resume` has failed. They may hold a part of their files, so nothing can be built on them. */
const spoiled = new WeakSet<object>();

/** Returns the record if the machine now has its state. Otherwise the machine is still empty. */
export async function resume<Result, Command>(
  { id, quickRestart, machine, logger }: ReplicaOptions<Result, Command>,
  { stopRecord, restored }: ReplicaStorage,
): Promise<StopRecord | undefined> {
  if (quickRestart !== undefined && stopRecord === undefined) throw bad("quickRestart needs a storage with stopRecord");
  if (spoiled.has(machine)) throw bad("the resume() of this machine has failed, so start with a new machine");
  // A run without the option discards the record too, because it may have been meant to rebuild a wrong state.
  const record = await take(stopRecord);
  if (quickRestart === undefined || isEmpty(restored)) return undefined;
  const log = logger ?? silentLogger;
  const rebuild = (doubt: string): undefined => void log.warn(`this replica rebuilds its state, because ${doubt}`);
  if (typeof record === "string") return rebuild(record);
  const loss = lossAtStart(record, restored);
  if (loss !== undefined) {
    // The next start must fail too.
    await stopRecord?.save(encodeStopRecord(record));
    throw new ReplicaError("LostData", `replica ${id} has lost data: ${loss}; put its newest log back, or replace it`);
  }
  const doubt = doubtAtStart(record, restored, machine.version);
  if (doubt !== undefined) return rebuild(doubt);
  spoiled.add(machine);
  const isResumed = await hasResumed(quickRestart, record.token);
  spoiled.delete(machine);
  if (!isResumed) return rebuild("resume() has returned false");
  log.info(`resumed the state at index ${record.index}`);
  return record;
}

/** Returns the record, or why there is none. */
async function take(store: ReplicaStorage["stopRecord"]): Promise<StopRecord | string> {
  try {
    const bytes = await store?.take();
    return bytes === undefined ? "its last stop has not suspended it" : decodeStopRecord(bytes);
  } catch (error) {
    return `the record of its stop cannot be used: ${messageOf(error)}`;
  }
}

export async function hasResumed(quickRestart: QuickRestart, token: string): Promise<boolean> {
  const result: unknown = await quickRestart.resume(token);
  if (typeof result === "boolean") return result;
  throw new ReplicaError("BadMachine", `resume() gives true or false, not ${nameOf(result)}`);
}
