/**
 * The last step of a stop with the option `quickRestart`. The machine sets its files aside under a new token, and only
 * then is the record with that token saved. So a crash in between leaves no record, and the next start rebuilds.
 */
import { type Logger, messageOf } from "@quorate/base";
import type { MachineRunner } from "../commands/machine-runner.ts";
import type { ReadyLoop } from "../loop/ready-loop.ts";
import type { Host, StopRecordStore } from "../ports.ts";
import type { QuickRestart, StateMachine } from "../replica.ts";
import type { RaftMember } from "../running/raft-member.ts";
import { doubtAtStop } from "./doubts.ts";
import { digestOf } from "./resume.ts";
import { encodeStopRecord } from "./stop-record.ts";

export type SuspendDeps = {
  readonly member: RaftMember<ReadyLoop>;
  readonly runner: Pick<MachineRunner<unknown, unknown>, "stateBytes" | "withoutState">;
  readonly quickRestart: QuickRestart;
  readonly machine: Pick<StateMachine<unknown>, "digest">;
  readonly version: number;
  readonly digestError: string | undefined;
  readonly store: StopRecordStore;
  readonly host: Host;
  readonly logger: Logger;
  /** Receives a call of `suspend` that was given up, and may still move the machine's files. It never rejects. */
  readonly onOverdue: (call: Promise<void>) => void;
};

/** Call this once nothing uses the machine any more. It never rejects, because a failure loses only time. */
export async function suspend(deps: SuspendDeps): Promise<void> {
  const { member, logger } = deps;
  const { hasFailed, appliedIndex, loop, peers } = member;
  const hasDiverged = peers.divergences.list().length > 0;
  const wasUnreadable = deps.digestError !== undefined || loop.snapshots.hasFailed;
  const doubt =
    doubtAtStop({ hasFailed, wasRestoring: loop.isRestoring, hasDiverged, wasUnreadable, appliedIndex }) ??
    (await setAside(deps).catch((error: unknown) => `suspending failed: ${messageOf(error)}`));
  if (doubt === undefined) logger.info(`suspended the state at index ${appliedIndex}`);
  else logger.warn(`the next start of this replica rebuilds the state, because ${doubt}`);
}

async function setAside(deps: SuspendDeps): Promise<undefined> {
  const { member, runner, quickRestart, version, store, host } = deps;
  const { voters, learners } = member.loop.confState;
  const token = host.newRandomId().toHex() + host.newRandomId().toHex();
  const digest = digestOf(deps.machine);
  await inTime(deps, async () => quickRestart.suspend(token));
  const record = encodeStopRecord({
    token,
    storageId: member.peers.storageId,
    index: member.appliedIndex,
    term: member.appliedTerm,
    voters: voters.map(String),
    learners: learners.map(String),
    version,
    digest,
    stateBytes: runner.stateBytes,
    evidence: member.peers.divergences.evidence(),
    data: await runner.withoutState(),
  });
  await store.save(record);
}

/** A call that is given up may still set its files aside, but no record has their token. */
function inTime({ host, onOverdue }: SuspendDeps, work: () => Promise<unknown>): Promise<unknown> {
  const { suspendMs } = host.limits;
  return new Promise((resolve, reject) => {
    const cancel = host.after(suspendMs, () => {
      onOverdue(call);
      reject(new Error(`suspend() took more than ${suspendMs} ms; the storage stays locked until it is over`));
    });
    const call = work().then(resolve, reject).then(cancel);
  });
}
