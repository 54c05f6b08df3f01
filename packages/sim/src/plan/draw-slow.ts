/**
 * Plans with distant members and thin links. The timeouts fit the distance as the manual advises, and the links suffice
 * for the load. Some plans have no fault at all, so that nothing excuses a failed call (rule C37).
 */
import type { Prng } from "@quorate/base";
import { between, logBetween, weighted } from "./draw.ts";
import type { FaultKind } from "./plan.ts";
import type { PlanHint } from "./plan-hint.ts";

const CALM_SHARE = 0.35;
const KIND_SHARE = 0.2;
const REPLICAS_SHARE = 0.25;
/** These kinds share the plan's random stream. Never change the list, because that would change every slow seed. */
const SHARED_STREAM_KINDS = [
  ...(["crash", "pause", "clockJump", "diskStall", "restart", "transfer"] as const),
  ...(["partition", "isolate", "refuse", "clog", "reset", "resetClients"] as const),
  ...(["addMember", "promote", "removeMember", "wipe", "oldCopy", "damageBackend", "diverge"] as const),
] as const;

type OtherKind = Exclude<FaultKind, (typeof SHARED_STREAM_KINDS)[number]>;

/**
 * Says for every other kind whether slow seeds draw it, so a new kind does not compile until it is listed here. Each
 * has a random stream of its own, so it changes only the plans that draw it. Leave a kind out if its checks have time
 * limits of their own, or run on another timeline.
 */
const IS_DRAWN: Readonly<Record<OtherKind, boolean>> = {
  move: true,
  dropLarge: true,
  forget: true,
  forgetClients: true,
  crashInDisk: false,
  diskError: false,
  diskFull: false,
  damage: false,
  defragment: false,
  replace: false,
  scale: false,
  upgrade: false,
  forceNewCluster: false,
  emptyStart: false,
  restore: false,
  restoreFrom: false,
  firstStart: false,
  slowDisk: false,
  starve: false,
  slowAll: false,
  slowLeaders: false,
  cutLink: false,
  star: false,
};
const VOTERS = [
  [2, 5],
  [3, 75],
  [5, 20],
] as const;
const MS = 1_000;

/** Seeds 10 to 19 have slow links, 30 to 39, and so on. So both halves include seeds that run twice. */
export function isSlowSeed(seed: number): boolean {
  return Math.floor(seed / 10) % 2 === 1;
}

/** Returns the hint that determines such a plan. Whatever `hint` sets is kept. */
export function drawSlow(prng: Prng, hint: PlanHint): PlanHint {
  const delayMs = hint.network?.minDelayMs ?? logBetween(prng, 40, 600);
  const tickMs = Math.max(100, Math.round(delayMs / prng.pick([1, 2, 4])));
  const electionTicks = Math.max(10, Math.ceil((2 * delayMs * between(prng, 4, 7)) / tickMs));
  const electionMs = tickMs * electionTicks;
  const valueBytes = prng.chance(0.1) ? 1_000_000 : logBetween(prng, 10_000, 1_000_000);
  // A forwarded value crosses a link twice within a call's timeout, which can be as short as one election timeout.
  const rateFor = (transferMs: number): number => Math.max(100_000, Math.round((valueBytes * MS) / transferMs));
  const slow = {
    peerBytesPerSecond: rateFor(electionMs / between(prng, 4, 12)),
    clientDelayMs: logBetween(prng, 1, delayMs / 2),
    distantDelayMs: logBetween(prng, 20, 800),
    distantBytesPerSecond: rateFor(between(prng, 500, 5_000)),
    valueBytes,
  };
  const only = drawKinds(prng);
  const timeoutMs = electionMs * prng.pick([1, 2, 5]);
  const unlimited = { quotaBytes: undefined, memoryBytes: undefined, sliceUnits: undefined };
  const network = { minDelayMs: delayMs, meanDelayMs: logBetween(prng, 0.1, delayMs / 20, 2), loss: 0, slow };
  return {
    only,
    voters: weighted(prng, VOTERS),
    replicas: prng.chance(REPLICAS_SHARE),
    durationMs: 20_000 + 8 * electionMs,
    ...hint,
    network: { ...network, level: "bytes", ...hint.network },
    disk: { maxSyncMs: 40, meanSyncMs: between(prng, 1, 10), ...hint.disk },
    member: { tickMs, electionTicks, preVote: true, ...unlimited, ...hint.member },
    workload: {
      rate: between(prng, 2, 6),
      clients: between(prng, 2, 4),
      watchers: prng.below(2),
      users: 0,
      timeoutMs,
      ...hint.workload,
    },
  };
}

function drawKinds(prng: Prng): FaultKind[] {
  const shared = prng.chance(CALM_SHARE) ? [] : SHARED_STREAM_KINDS.filter(() => prng.chance(KIND_SHARE));
  if (shared.length === 0) return [];
  const others = Object.keys(IS_DRAWN) as OtherKind[];
  return [...shared, ...others.filter((kind) => IS_DRAWN[kind] && prng.fork(kind).chance(KIND_SHARE))];
}
