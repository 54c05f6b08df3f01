/** Runs all checkers of the client history, for simulated and for real clusters. */
import { checkAuth } from "../check/auth-check.ts";
import { checkClient } from "../check/client-check.ts";
import { checkHolders } from "../check/holder-check.ts";
import { checkKeyspace } from "../check/keyspace-check.ts";
import { checkLeases, type LeaseCheckOptions } from "../check/lease-check.ts";
import { checkLocks } from "../check/lock-check.ts";
import { checkQueues } from "../check/queue-check.ts";
import { checkRecipes } from "../check/recipe-check.ts";
import type { Replay } from "../check/replay.ts";
import { checkWatches } from "../check/watch/watch-check.ts";
import { checkBank } from "../client/bank-check.ts";
import { bankOf } from "../client/profiles/bank.ts";
import type { History, Violation } from "../history/history.ts";
import type { WorkloadOptions } from "../plan/plan.ts";

export function validateHistory(
  history: History,
  replay: Replay,
  options: { readonly workload: WorkloadOptions; readonly leases: LeaseCheckOptions },
): Violation[] {
  const { workload, leases } = options;
  return [
    ...checkAuth(history, replay),
    ...checkQueues(history, replay),
    ...checkKeyspace(history, replay),
    ...checkWatches(history, replay),
    ...checkLeases(history, replay, leases),
    ...checkLocks(history, replay),
    ...checkClient(history, replay),
    ...checkHolders(history, replay, leases.toleranceMs),
    ...checkRecipes(history, replay, leases),
    ...(workload.profile === "bank" ? checkBank(history, bankOf(workload)) : []),
  ];
}
