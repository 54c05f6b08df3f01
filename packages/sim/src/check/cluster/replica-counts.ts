/** Counts what the read replicas of a run have served, because no check fails if clients never reach them. */
import type { History, Operation } from "../../history/history.ts";

export const REPLICA_COUNTS = ["joins", "snapshots", "reads", "writes", "renewals", "events"] as const;

/** Only successful calls count, and of the reads only the linearizable ones. */
export type ReplicaCounts = Readonly<Record<(typeof REPLICA_COUNTS)[number], number>>;

export function countReplicas(history: History, ids: readonly bigint[], snapshots: number): ReplicaCounts {
  const served = history.operations.filter(
    ({ member, call, answer }) => ids.includes(member) && answer?.kind === call.kind,
  );
  const count = (matches: (operation: Operation) => boolean): number => served.filter(matches).length;
  const deliveries = history.watches.flatMap((watch) => (ids.includes(watch.member) ? watch.deliveries : []));
  return {
    joins: ids.length,
    snapshots,
    reads: count(({ call }) => call.kind === "range" && !call.request.serializable),
    writes: count(({ proposals }) => proposals.length > 0),
    renewals: count(({ call }) => call.kind === "leaseKeepAlive"),
    events: deliveries.reduce((sum, delivery) => sum + (delivery.kind === "events" ? delivery.events.length : 0), 0),
  };
}
