/** Sums the counts of many runs, for the ledger and the summary line. */

import { REPLICA_COUNTS, type ReplicaCounts } from "../check/cluster/replica-counts.ts";
import type { FaultKind } from "../plan/plan.ts";
import type { RunCounts } from "../run/run-result.ts";

const SUMMED = [
  "simulatedMs",
  "operations",
  "events",
  "messages",
  "leaderChanges",
  "snapshotsInstalled",
  "membershipChanges",
] as const;

export type Totals = Readonly<Record<"seeds" | (typeof SUMMED)[number], number>> & {
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  readonly replicas?: ReplicaCounts;
};

export const NO_TOTALS: Totals = {
  seeds: 0,
  simulatedMs: 0,
  operations: 0,
  events: 0,
  messages: 0,
  leaderChanges: 0,
  snapshotsInstalled: 0,
  membershipChanges: 0,
  faults: {},
};

/** Adds one run. `counts` is undefined if it threw. */
export function addRun(totals: Totals, counts: RunCounts | undefined): Totals {
  const seeds = totals.seeds + 1;
  if (counts === undefined) return { ...totals, seeds };
  const sums = Object.fromEntries(SUMMED.map((name) => [name, totals[name] + counts[name]]));
  const replicas = counts.replicas && { replicas: addReplicas(totals.replicas, counts.replicas) };
  return { ...totals, ...sums, ...replicas, seeds, faults: addFaults(totals.faults, counts.faults) };
}

function addReplicas(a: ReplicaCounts | undefined, b: ReplicaCounts): ReplicaCounts {
  return { ...b, ...Object.fromEntries(REPLICA_COUNTS.map((name) => [name, (a?.[name] ?? 0) + b[name]])) };
}

export function addFaults(a: Totals["faults"], b: Totals["faults"]): Totals["faults"] {
  const sum: Partial<Record<FaultKind, number>> = { ...a };
  for (const [kind, count] of Object.entries(b) as [FaultKind, number][]) sum[kind] = (sum[kind] ?? 0) + count;
  return sum;
}

export function faultCount({ faults }: Pick<Totals, "faults">): number {
  return Object.values(faults).reduce((sum, count) => sum + count, 0);
}

/** The totals in one line. */
export function describeTotals(totals: Totals): string {
  const hours = (totals.simulatedMs / 3_600_000).toFixed(2);
  return (
    `${grouped(totals.seeds)} seeds, ${hours} simulated hours, ${grouped(totals.operations)} operations, ` +
    `${grouped(faultCount(totals))} faults, ${grouped(totals.leaderChanges)} leader changes, ` +
    `${grouped(totals.snapshotsInstalled)} snapshots installed, ${grouped(totals.membershipChanges)} membership changes` +
    (totals.replicas === undefined ? "" : `; ${describeReplicas(totals.replicas)}`)
  );
}

function describeReplicas({ joins, snapshots, reads, writes, renewals, events }: ReplicaCounts): string {
  return (
    `${grouped(joins)} replicas were sent ${grouped(snapshots)} snapshots, and served ${grouped(reads)} linearizable reads, ` +
    `${grouped(writes)} writes, ${grouped(renewals)} lease renewals and ${grouped(events)} watch events`
  );
}

/** 1234567 as 1,234,567. */
export function grouped(count: number): string {
  return String(count).replaceAll(/\B(?=(\d{3})+$)/g, ",");
}
