/** Opens a replica's storage and transport, and starts the replica on them. */
import { bad, checkOptions } from "../check-options.ts";
import { identityOf } from "../identity.ts";
import { isEmpty } from "../loop/start-raft.ts";
import { restoreMarkOf } from "../peers/peer-store.ts";
import type { Host, ReplicaStorage, ReplicaTransport } from "../ports.ts";
import type { Replica, ReplicaOptions } from "../replica.ts";
import { NotResumed, Restart } from "../restart/resume.ts";
import type { StopRecord } from "../restart/stop-record.ts";
import { StateClaims } from "../snapshots/state-claims.ts";
import { checkingTransfers } from "../snapshots/transfer-checks.ts";
import { withSpace } from "../storage/disk-space.ts";
import { checkState, isUnreadable, openIntact } from "../storage/intact-storage.ts";
import { receiverFor } from "./receiver.ts";
import { RunningReplica } from "./running-replica.ts";

/** Resolves once the state is restored and others can reach the replica. If it throws, nothing is left running. */
export async function openReplica<Result, Command = Uint8Array, Machine = unknown>(
  options: ReplicaOptions<Result, Command, Machine>,
  host: Host,
): Promise<Replica<Result, Command>> {
  checkOptions(options);
  const restart = new Restart(options);
  try {
    return await openChecking(options, restart, host);
  } catch (error) {
    if (!(error instanceof NotResumed)) throw error;
    return openChecking(options, restart, host);
  }
}

/**
 * Checking a large state takes seconds, so the replica votes and appends meanwhile, for which it needs only its log. If
 * the check fails, the machine is still untouched, and the replica starts again from an older snapshot.
 */
async function openChecking<Result, Command, Machine>(
  options: ReplicaOptions<Result, Command, Machine>,
  restart: Restart<Result, Command, Machine>,
  host: Host,
): Promise<Replica<Result, Command>> {
  const identity = identityOf(options);
  const storage = await openIntact(options.storage, identity, async () => undefined);
  let damage: unknown;
  const check = (): Promise<void> =>
    checkState(storage).catch((error: unknown) => {
      damage = error;
      throw error;
    });
  try {
    return await startOn(options, restart, { host, storage, check });
  } catch (error) {
    if (error !== damage || !isUnreadable(error)) throw error;
    return startOn(options, restart, { host, storage: await openIntact(options.storage, identity), check: undefined });
  }
}

type Opened = {
  readonly host: Host;
  readonly storage: ReplicaStorage;
  readonly check: (() => Promise<void>) | undefined;
};

async function startOn<Result, Command, Machine>(
  options: ReplicaOptions<Result, Command, Machine>,
  restart: Restart<Result, Command, Machine>,
  { host, storage, check }: Opened,
): Promise<Replica<Result, Command>> {
  let transport: ReplicaTransport | undefined;
  let running: RunningReplica<Result, Command> | undefined;
  let record: StopRecord | undefined;
  const resumed = Promise.withResolvers<void>();
  try {
    if (isEmpty(storage.restored) && restoreMarkOf(storage.restored) !== undefined)
      throw bad(`the restore or recovery of replica ${options.id} did not finish; repeat it`);
    const committed = (): number | undefined => running?.member.status()?.hardState.commit;
    const claims = storage.states && new StateClaims({ store: storage.states, host, committed });
    const receiver = receiverFor(() => running?.member);
    const onFailed = (index: number, error: unknown): void => running?.reportFailedTransfer(index, error);
    const checked = checkingTransfers(claims?.extend(receiver) ?? receiver, withSpace(storage).space, onFailed);
    transport = await options.transport(identityOf(options), checked);
    // This comes after all that commonly fails, so that such a failure makes no machine and keeps the record.
    const withMachine = await restart.options();
    record = await restart.takeRecord(storage);
    const parts = { host, storage, transport, states: claims?.own, check, rebuildReason: restart.rebuildReason };
    running = new RunningReplica(withMachine, parts, record && { record, checked: resumed.promise });
  } catch (error) {
    await transport?.close();
    await storage.close();
    throw error;
  }
  const { member } = running;
  if (record !== undefined)
    await restart.resume(record).then(resumed.resolve, (error: Error) => {
      // The member ends first, because it would log the rejection as a fatal error.
      member.end({ reason: "failed", error });
      resumed.reject(error);
    });
  await member.restored();
  running.leadership.start();
  return running;
}
