/** The result of a run. */

import type { ReplicaCounts } from "../check/cluster/replica-counts.ts";
import type { History, LogEntry, Violation } from "../history/history.ts";
import type { FaultKind, Plan } from "../plan/plan.ts";

/** Counted for the ledger. */
export type RunCounts = {
  readonly simulatedMs: number;
  /** Events run by the event queue. */
  readonly events: number;
  readonly operations: number;
  readonly answered: number;
  readonly unknown: number;
  readonly watchEvents: number;
  readonly messages: number;
  readonly leaderChanges: number;
  readonly snapshotsInstalled: number;
  readonly repairs?: number;
  readonly replicas?: ReplicaCounts;
  readonly membershipChanges: number;
  readonly starts: number;
  readonly compactions: number;
  /** How often each kind of fault found a target. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
};

export type RunResult = {
  readonly plan: Plan;
  /** Empty if the run passed. If a violation ended the run, it comes first. */
  readonly violations: readonly Violation[];
  readonly history: History;
  readonly log: readonly LogEntry[];
  readonly counts: RunCounts;
};
