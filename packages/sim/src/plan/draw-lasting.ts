/**
 * Plans with faults that last for the whole run. Most are steady: nothing else fails and the limits are close to a
 * server's, so that a failed write or a late transfer has no excuse. The others add short faults, and check safety.
 */
import type { Prng } from "@quorate/base";
import { ELECTIONS_AFTER_CUT } from "../check/cluster/progress-check.ts";
import { between, weighted } from "./draw.ts";
import { quietMs } from "./draw-faults.ts";
import { drawFault } from "./faults.ts";
import { CUT_KINDS, electionMs, type Fault, type FaultKind, isLasting, type SimOptions, SLOW_KINDS } from "./plan.ts";
import type { PlanHint } from "./plan-hint.ts";

export type Lasting = {
  /** In the order in which they begin. */
  readonly kinds: readonly FaultKind[];
  readonly isSteady: boolean;
  /** Determines the rest of the plan. */
  readonly hint: PlanHint;
};

const STEADY_SHARE = 0.75;
/** Faults whose own checks do not depend on how fast a member is. */
const SHORT_KINDS: readonly FaultKind[] = ["crash", "pause", "clockJump", "partition", "clog", "diskStall", "transfer"];

const CUTS = [
  [undefined, 50],
  ["cutLink", 25],
  ["star", 25],
] as const;
const SLOWDOWNS = [
  [undefined, 16],
  ["slowDisk", 26],
  ["starve", 26],
  ["slowAll", 16],
  ["slowLeaders", 16],
] as const;
const VOTERS = [
  [3, 55],
  [4, 10],
  [5, 35],
] as const;

/**
 * Returns undefined for a plan without lasting faults.
 * @param share of the plans whose hint names none.
 */
export function drawLasting(prng: Prng, hint: PlanHint, share: number): Lasting | undefined {
  const named = [...(hint.favour ?? []), ...(hint.only ?? [])];
  const isDrawn = prng.chance(share);
  if (!isDrawn && !named.some(isLasting)) return undefined;
  const [cut, slow] = isDrawn
    ? [weighted(prng, CUTS), weighted(prng, SLOWDOWNS)]
    : [CUT_KINDS, SLOW_KINDS].map((group) => pickNamed(prng, group, named));
  const isSteady = isDrawn ? prng.chance(STEADY_SHARE) : named.every(isLasting) && hint.scenarios === undefined;
  const drawn: PlanHint = {
    only: isDrawn && !isSteady ? SHORT_KINDS : [],
    voters: weighted(prng, VOTERS),
    spares: 0,
    durationMs: slow === "slowLeaders" ? 90_000 : 45_000,
    ...hint,
    // A light load pays for the long run. A change of the auth settings may fail any write.
    workload: { rate: between(prng, 3, 10), watchers: prng.below(2), users: 0, ...hint.workload },
    member: { tickMs: 100, electionTicks: prng.pick([10, 10, 10, 20]), ...LIMITS, ...hint.member },
    network: { ...(isSteady && { loss: 0 }), ...hint.network },
    disk: { maxSyncMs: 40, meanSyncMs: between(prng, 1, 10), ...hint.disk },
  };
  return { kinds: [cut, slow].filter((kind) => kind !== undefined), isSteady, hint: drawn };
}

/**
 * With tiny batches a slow member never catches up, nor does a follower whose entries must all be read from a slow
 * disk. Without pre-vote a star may never elect a leader.
 */
const LIMITS: PlanHint["member"] = {
  preVote: true,
  catchUpEntries: 5_000,
  residentLogBytes: 64 * 1024,
  snapshotCount: 200,
  snapshotBytes: undefined,
  backendBatchLimit: 1_000,
  compactionBatchRows: 1_000,
  sliceUnits: undefined,
  quotaBytes: undefined,
  memoryBytes: undefined,
};

function pickNamed(prng: Prng, group: readonly FaultKind[], named: readonly FaultKind[]): FaultKind | undefined {
  const kinds = group.filter((kind) => named.includes(kind));
  return kinds.length === 0 ? undefined : prng.pick(kinds);
}

/** A member becomes slow only after the election that a cut may cause, which a starved member would prolong. */
export function drawLastingFaults(prng: Prng, { kinds }: Lasting, options: SimOptions): Fault[] {
  const firstMs = quietMs(options) + prng.below(3_000);
  const faults = kinds.map((kind, i) => {
    const atMs = firstMs + i * ELECTIONS_AFTER_CUT * electionMs(options);
    return drawFault(prng.fork(kind), kind, atMs, options);
  });
  return faults.filter(({ atMs }) => atMs < options.durationMs);
}
