/** Everything that is judged when a run is over: what clients saw, and whether the members that healed are the same. */
import { minLeaseTtl } from "@quorate/member";
import { checkConvergence, sameAsRebuilt } from "../check/convergence-check.ts";
import type { LeaseCheckOptions } from "../check/lease-check.ts";
import { replayLog } from "../check/replay.ts";
import type { History, LogEntry, Violation } from "../history/history.ts";
import type { SimMember } from "../member/sim-member.ts";
import { judgeHistory } from "./judge-history.ts";
import { checkUsage } from "./limits-check.ts";
import type { Plan } from "./plan.ts";
import { liveDump, rebuiltDump } from "./rebuild.ts";

export type Evidence = {
  readonly plan: Plan;
  readonly history: History;
  readonly log: readonly LogEntry[];
  /** The members that healed, at one index. */
  readonly core: readonly SimMember[];
  /** Since when one of them leads for good; undefined where they did not heal. */
  readonly healedMs: number | undefined;
  readonly endMs: number;
};

/** So many ticks of a jump of a clock may count for leases. */
const LATE_TICKS = 3;
/** How late a healthy leader may be with the revocation of what has expired: one that was lost is asked for again after three seconds. */
const LATE_REVOKE_MS = 5_000;

/** All broken promises, the worst first: what went wrong inside before what clients saw of it. */
export function judge(evidence: Evidence): Violation[] {
  const { plan, history, log, core } = evidence;
  const { workload } = plan.options;
  const leases = leaseOptions(evidence);
  const inside = [...checkMembers(core), ...checkUsage(core, plan)];
  return [...inside, ...judgeHistory(history, replayLog(log), { workload, leases })];
}

function checkMembers(core: readonly SimMember[]): Violation[] {
  const dumps = core.map(liveDump);
  const rebuilt = core.flatMap((member, i) => {
    const live = dumps[i]!;
    return sameAsRebuilt(live, rebuiltDump(member, live.appliedIndex));
  });
  return [...checkConvergence(dumps), ...rebuilt];
}

function leaseOptions({ plan, healedMs, endMs }: Evidence): LeaseCheckOptions {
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
