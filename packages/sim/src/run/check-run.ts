/** The checks at the end of a run: the client history, and the convergence of the healed members. */
import { minLeaseTtl } from "@quorate/member";
import { checkUsage } from "../check/cluster/limits-check.ts";
import { checkConvergence, sameAsRebuilt } from "../check/convergence-check.ts";
import type { LeaseCheckOptions } from "../check/lease-check.ts";
import { replayLog } from "../check/replay.ts";
import type { History, LogEntry, Violation } from "../history/history.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { Plan } from "../plan/plan.ts";
import { liveDump, rebuiltDump } from "./rebuild.ts";
import { validateHistory } from "./validate-history.ts";

export type FinishedRun = {
  readonly plan: Plan;
  readonly history: History;
  readonly log: readonly LogEntry[];
  /** The healed members, all at the same applied index. */
  readonly core: readonly SimMember[];
  /** Since when the final leader has had working connections; undefined if the cluster did not recover. */
  readonly healedMs: number | undefined;
  readonly endMs: number;
};

/** How many ticks of a clock jump may count against a lease. */
const LATE_TICKS = 3;
/** How late a healthy leader may revoke an expired lease. A lost revocation is retried after three seconds. */
const LATE_REVOKE_MS = 5_000;

/** Returns all violations: first those in the members' state, then the symptoms that clients saw. */
export function checkRun(finished: FinishedRun): Violation[] {
  const { plan, history, log, core } = finished;
  const { workload } = plan.options;
  const leases = leaseOptions(finished);
  const inside = [...checkMembers(core), ...checkUsage(core, plan)];
  return [...inside, ...validateHistory(history, replayLog(log), { workload, leases })];
}

function checkMembers(core: readonly SimMember[]): Violation[] {
  const dumps = core.map(liveDump);
  const rebuilt = core.flatMap((member, i) => {
    const live = dumps[i]!;
    return sameAsRebuilt(live, rebuiltDump(member, live.appliedIndex));
  });
  return [...checkConvergence(dumps), ...rebuilt];
}

function leaseOptions({ plan, healedMs, endMs }: FinishedRun): LeaseCheckOptions {
  const { clockRates, electionTicks, tickMs } = plan.options.member;
  const electionMs = electionTicks * tickMs;
  const jumps = plan.faults.reduce((n, { kind }) => (kind === "clockJump" ? n + 1 : n), 0);
  const options = {
    maxClockRate: Math.max(1, ...clockRates),
    toleranceMs: jumps * LATE_TICKS * tickMs,
    minTtlSeconds: minLeaseTtl(plan.options.member),
    extendMs: electionMs,
  };
  if (healedMs === undefined) return options;
  const liveness = {
    healedAtMs: healedMs,
    endMs,
    boundMs: LATE_REVOKE_MS + electionMs,
    minClockRate: Math.min(1, ...clockRates),
  };
  return { ...options, liveness };
}
