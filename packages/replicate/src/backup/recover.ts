/**
 * Creates a single-replica cluster after a quorum is lost, from the storage of a surviving replica. Recovery applies
 * the survivor's whole log, because acknowledged commands may lie beyond the commit index on disk. The resulting state
 * is then written to a new storage, as if it were a backup.
 *
 * The server's `--force-new-cluster` works differently: it appends entries to the old log that remove the other
 * members. That approach would keep the cluster's name. If the survivor had missed the addition of a member, that
 * member would not be removed and could still connect. Writing to a new storage also leaves the survivor's data intact.
 */
import { EMPTY_BYTES, type Logger, messageOf, silentLogger } from "@quorate/base";
import { type Entry, EntryType } from "@quorate/proto";
import { bad, checkCodec, checkMachine, checkNames, checkStorage, isMaker } from "../check-options.ts";
import { decodeCommand } from "../commands/command-codec.ts";
import { MachineRunner } from "../commands/machine-runner.ts";
import type { Outcome } from "../commands/proposals.ts";
import { DEFAULT_CLUSTER, identityOf } from "../identity.ts";
import { SLICE_MS } from "../loop/apply-queue.ts";
import { machineOf } from "../machine-option.ts";
import { newMembers } from "../members.ts";
import type { LogEnd, RecoverOptions, RecoveryReport, StoredReplica } from "../offline.ts";
import { lastRunOf } from "../peers/peer-store.ts";
import type { Host, ReplicaStorage, Restored } from "../ports.ts";
import { decodeReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { openIntact } from "../storage/intact-storage.ts";
import { checkNewReplica, createReplica, NEW_REPLICA_OPTIONS, withStorage } from "./restore.ts";

/** Returns where the log of a stopped replica ends, so that you can choose the survivor with the newest log. */
export async function inspectReplica(replica: StoredReplica): Promise<LogEnd> {
  checkStored("inspectReplica", replica);
  return withSurvivor(replica, silentLogger, async (_storage, end) => end);
}

export async function recover<Result, Command>(
  options: RecoverOptions<Result, Command>,
  host: Host,
): Promise<RecoveryReport> {
  checkNames("recoverReplica", options, NEW_REPLICA_OPTIONS, ["from", "machine", "codec"]);
  const { from, codec } = options;
  checkStored("recoverReplica's from", from);
  const cluster = from.cluster ?? DEFAULT_CLUSTER;
  checkNewReplica(options, cluster);
  if (!isMaker(options.machine, "snapshot")) checkMachine(options.machine);
  checkCodec(options);
  if (Object.keys(options.members).length > 1)
    throw bad("members must list only the recovered replica; add the others with addMember once it runs");
  const logger = options.logger ?? silentLogger;
  const counts = { applied: 0, rejected: 0 };
  const onOutcome = (index: number, outcome: Outcome<Result>): void => {
    if ("value" in outcome) counts.applied++;
    else if (counts.rejected++ === 0)
      logger.info(`the first rejected command is ${index}: ${messageOf(outcome.thrown)}`);
  };
  const point = await createReplica(options, host, (states) =>
    withSurvivor(from, logger, async (old, { index, term }) => {
      checkSurvivor(old.restored, codec !== undefined, logger);
      const machine = await machineOf(options);
      const runner = new MachineRunner({ machine, codec, members: newMembers(), host, onOutcome, logger });
      await replay(old, runner, host);
      const snapshot = decodeReplicaSnapshot(await runner.snapshot(index, states));
      const highestTerm = Math.max(term, old.restored.hardState.term);
      return { id: host.newRandomId().toHex(), cluster, index, term: highestTerm, snapshot };
    }),
  );
  if (counts.applied === 0 && counts.rejected > 0)
    logger.warn(
      `the machine rejected all ${counts.rejected} commands of the log; check that machine and codec are the program's`,
    );
  return { ...point, ...counts };
}

/** Checks what the survivor has recorded about itself. Rejections alone prove no mistake, since they can be honest. */
function checkSurvivor(restored: Restored, hasCodec: boolean, logger: Logger): void {
  const { usesCodec, hasDiverged } = lastRunOf(restored);
  if (usesCodec && !hasCodec && restored.entries.some(isCommand))
    throw bad("the survivor ran with a codec, so its commands need one: pass the program's codec");
  if (hasDiverged) logger.warn("the survivor had diverged from another replica, so the recovered state may be wrong");
}

function isCommand({ type, data = EMPTY_BYTES }: Entry): boolean {
  return type === EntryType.EntryNormal && data.length > 0;
}

function checkStored(call: string, replica: StoredReplica): void {
  checkNames(call, replica, ["id", "cluster", "storage"]);
  checkStorage(replica);
}

function withSurvivor<T>(
  from: StoredReplica,
  logger: Logger,
  work: (storage: ReplicaStorage, end: LogEnd) => Promise<T>,
): Promise<T> {
  return withStorage(openIntact(from.storage, { ...identityOf(from), logger, mustExist: true }), async (storage) => {
    const last = storage.restored.entries.at(-1) ?? storage.restored.snapshot?.metadata;
    if (last === undefined) throw bad(`the storage of replica ${from.id} has no data`);
    return work(storage, { term: last.term, index: last.index });
  });
}

/** Applies a stored snapshot and log. Membership changes are skipped, because the new cluster has its own members. */
async function replay<Result, Command>(
  { restored: { snapshot, entries }, states }: ReplicaStorage,
  runner: MachineRunner<Result, Command>,
  host: Host,
): Promise<void> {
  if (snapshot !== undefined) await runner.restore(snapshot.data ?? EMPTY_BYTES, snapshot.metadata.index, states);
  let startedMs = host.now();
  for (const entry of entries) {
    if (isCommand(entry)) runner.apply(decodeCommand(entry.data!), entry.index);
    if (host.now() - startedMs < SLICE_MS) continue;
    await new Promise<void>((done) => host.nextTurn(done));
    startedMs = host.now();
  }
}
