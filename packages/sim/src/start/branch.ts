/** Branches: separate clusters with their own timeline, in which a fault tries a recovery on copies of the disks. */
import type { SimMember } from "../member/sim-member.ts";
import { ClientSide } from "../run/client-side.ts";
import type { Cluster } from "../run/cluster.ts";
import type { ClusterDeps } from "../run/cluster-deps.ts";
import type { MemberObserver } from "../run/member-observer.ts";
import { Recorder } from "../run/recorder.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import { EventQueue } from "../world/event-queue.ts";

/** The time limit for each step of a recovery. */
export const MAX_WAIT_MS = 60_000;
/** The wall clock at the start of a run: 2027-01-01. */
const WALL_MS = 1_798_761_600_000;

export function wallMsOf({ queue }: Pick<Cluster, "queue">): number {
  return WALL_MS + queue.nowMs;
}

/** Returns a fault-free cluster with the initial members of `cluster`, or only `survivor`. None has started. */
export function branchOf(
  cluster: Cluster,
  label: string,
  failed: MemberObserver["failed"],
  survivor?: SimMember,
): Cluster {
  const queue = new EventQueue();
  queue.step(cluster.queue.nowMs);
  const observer = { started() {}, ended() {}, durable() {}, leaving() {}, stepped() {}, failed };
  const random = cluster.randomOf(label);
  const branch = cluster.branch(
    { queue, random, observer, trace: silentTraceSink, raftTrace: undefined, onProcessEnded() {} },
    survivor,
  );
  return withoutFaults(branch);
}

/** Returns another fault-free cluster on the timeline of `branch`. None of its members has started. */
export function siblingOf(branch: Cluster, deps: Pick<ClusterDeps, "names" | "token"> = {}): Cluster {
  return withoutFaults(branch.branch({ ...deps, random: branch.randomOf("restored") }));
}

function withoutFaults(branch: Cluster): Cluster {
  branch.isHealing = true;
  branch.network.heal();
  return branch;
}

export function clientSideOf(branch: Cluster): ClientSide {
  const { queue } = branch;
  const random = branch.randomOf("client side");
  return new ClientSide({ queue, random, trace: silentTraceSink, cluster: branch, recorder: new Recorder(queue) });
}

/** Returns false if the condition does not hold in time. */
export function runUntil(
  { queue }: Pick<Cluster, "queue">,
  isDone: () => boolean,
  maxMs: number = MAX_WAIT_MS,
): boolean {
  const untilMs = queue.nowMs + maxMs;
  while (!isDone()) if (!queue.step(untilMs)) return false;
  return true;
}

/** Whether the member has applied its whole log. */
export function isSettled({ running }: SimMember): boolean {
  if (running === undefined) return false;
  const { member, machine } = running.host;
  return member.appliedIndex === member.logBounds.last && !machine.parts.store.compacting;
}
