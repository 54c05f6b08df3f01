/**
 * Draws the sizes, timings and limits of a plan, given its mix. Each group has its own random stream, and its values
 * are drawn in a fixed order.
 */
import type { Prng } from "@quorate/base";
import { between, logBetween, round, weighted } from "./draw.ts";
import type { Mix } from "./draw-mix.ts";
import {
  CURRENT_VERSION,
  type DiskOptions,
  isRecipe,
  type MemberSettings,
  type NetworkOptions,
  OLD_VERSION,
  PROFILES,
  RECIPES,
  type SimOptions,
  TOKEN_KINDS,
  type WorkloadOptions,
} from "./plan.ts";
import type { PlanHint } from "./plan-hint.ts";

type Timing = Pick<MemberSettings, "tickMs" | "electionTicks">;

/** Heartbeat intervals and election timeouts: the usual settings, and tighter ones. */
const TIMINGS: readonly (readonly [Timing, number])[] = [
  [{ tickMs: 100, electionTicks: 10 }, 40],
  [{ tickMs: 29, electionTicks: 9 }, 20],
  [{ tickMs: 101, electionTicks: 5 }, 20],
  [{ tickMs: 50, electionTicks: 10 }, 10],
  [{ tickMs: 100, electionTicks: 20 }, 10],
];

const KIB = 1024;

export function drawOptions(prng: Prng, mix: Mix, hint: PlanHint): SimOptions {
  const load = prng.fork("load");
  const isBurst = load.chance(0.12);
  const seconds = isBurst ? between(load, 8, 15) : between(load, 20, 60);
  const rate = isBurst ? between(load, 60, 200) : between(load, 10, 30);
  const member = { ...drawMember(prng, mix), ...hint.member };
  // With shorter ticks, as much happens in a shorter run.
  const durationMs = Math.round(seconds * 10 * Math.min(100, member.tickMs));
  const slots = mix.voters + mix.spares;
  const plain = { ...drawWorkload(prng.fork("workload"), rate), ...drawServices(prng.fork("services")) };
  const workload = { ...plain, ...drawRecipe(prng.fork("recipeProfile"), plain, hint), ...hint.workload };
  return {
    voters: mix.voters,
    spares: mix.spares,
    durationMs: hint.durationMs ?? durationMs,
    network: { ...drawNetwork(prng.fork("network"), member.tickMs), ...hint.network },
    disk: { ...drawDisk(prng.fork("disk"), member.tickMs), ...hint.disk },
    member: {
      ...member,
      // Nobody would disarm the alarm. Recipes get NoSpace from full disks and from the memory guard.
      quotaBytes: isRecipe(workload.profile) ? hint.member?.quotaBytes : member.quotaBytes,
      clockRates: fitted(member.clockRates, slots, 1),
      versions: fitted(member.versions, slots, CURRENT_VERSION),
    },
    workload,
  };
}

function fitted<T>(list: readonly T[], length: number, none: T): T[] {
  return Array.from({ length }, (_, i) => list[i] ?? list.at(-1) ?? none);
}

/** Delays stay well below the heartbeat interval. Anything slower is a fault, or comes from draw-slow.ts. */
function drawNetwork(prng: Prng, tickMs: number): NetworkOptions {
  return {
    minDelayMs: logBetween(prng, 0.05, tickMs / 10, 2),
    meanDelayMs: logBetween(prng, 0.05, tickMs / 4, 2),
    loss: drawShare(prng, 0.55, 0.2),
    duplicate: drawShare(prng, 0.55, 0.1),
    replay: drawShare(prng, 0.6, 0.05),
    level: prng.chance(0.3) ? "bytes" : "messages",
  };
}

/** Draws a probability: 0 for a share `calm` of the seeds, otherwise up to `most`, favoring small values. */
function drawShare(prng: Prng, calm: number, most: number): number {
  const share = logBetween(prng, 0.001, most, 3);
  return prng.chance(calm) ? 0 : share;
}

function drawDisk(prng: Prng, tickMs: number): DiskOptions {
  const meanSyncMs = logBetween(prng, 0.1, tickMs / 5, 2);
  return {
    meanSyncMs,
    maxSyncMs: round(meanSyncMs * prng.pick([4, 10, 40]), 2),
    segmentBytes: prng.pick([16, 32, 64, 128, 256]) * KIB,
  };
}

function drawMember(prng: Prng, mix: Mix): MemberSettings {
  const timing = weighted(prng.fork("timing"), TIMINGS);
  const snapshots = prng.fork("snapshots");
  // A member that was cut off gets a snapshot only if the leader has compacted its log past it meanwhile.
  const isShort = mix.scenarios.includes("blackhole");
  const snapshotCount = snapshots.pick(isShort ? [10, 20, 50] : [10, 20, 50, 100, 200, 500, 1000]);
  const catchUpEntries = snapshots.pick(isShort ? [1, 5, 10] : [1, 5, 10, 50, 100, 1000]);
  const backend = prng.fork("backend");
  const rare = prng.fork("rare");
  return {
    ...timing,
    preVote: prng.fork("preVote").chance(0.7),
    snapshotCount,
    catchUpEntries,
    backendBatchMs: backend.pick([5, 20, 100, 100, 1000]),
    backendBatchLimit: backend.pick([1, 10, 100, 1000]),
    backendDeferMs: prng.fork("deferredCommits").pick([undefined, undefined, 5_000]),
    compactionBatchRows: backend.pick([1, 10, 100, 1000]),
    sliceUnits: prng.fork("slices").pick([undefined, undefined, undefined, 1, 100, 1000]),
    checkpointIntervalMs: rare.chance(0.25) ? between(rare, 1, 5) * 1000 : undefined,
    autoCompactionMs: rare.chance(0.2) ? between(rare, 2, 15) * 1000 : undefined,
    quotaBytes: rare.chance(0.04) ? rare.pick([128, 256, 512]) * KIB : undefined,
    memoryBytes: rare.chance(0.3) ? rare.pick([16, 64, 16_384, 16_384]) * KIB : undefined,
    snapshotBytes: prng.fork("snapshotBytes").pick([undefined, undefined, 500, 4_000, 30_000]),
    residentLogBytes: prng.fork("residentLog").pick([undefined, 0, 0, 2_000]),
    tokens: prng.fork("tokens").pick(TOKEN_KINDS),
    protectsLostDisks: prng.fork("lostDisks").chance(0.8),
    keepsHistory: mix.meanMs.has("emptyStart") || prng.fork("history").chance(0.3) || undefined,
    corruptCheckMs: drawCorruptCheck(prng.fork("corruptCheck"), mix),
    autoRepair: mix.meanMs.has("damageBackend") || prng.fork("autoRepair").chance(0.6) || undefined,
    guardsDisk: mix.meanMs.has("diskFull") || undefined,
    clockRates: drawClocks(prng.fork("clocks"), mix.voters + mix.spares),
    versions: drawVersions(prng.fork("versions"), mix),
  };
}

/** The checks also run without a divergence, where any alarm is false. */
function drawCorruptCheck(prng: Prng, mix: Mix): number | undefined {
  const intervalMs = prng.pick([500, 1_000, 3_000]);
  return mix.meanMs.has("diverge") || prng.chance(0.4) ? intervalMs : undefined;
}

/** Most clocks are exact. Some drift like a bad oscillator, and a few like a broken virtual machine. */
function drawClocks(prng: Prng, slots: number): number[] {
  const most = weighted(prng, [
    [0, 70],
    [0.02, 26],
    [0.1, 4],
  ]);
  return Array.from({ length: slots }, () => round(1 + (most * (between(prng, 0, 2000) - 1000)) / 1000, 5));
}

/** In a plan with upgrades, some or all initial voters start with the old version. Spares have the current one. */
function drawVersions(prng: Prng, mix: Mix): string[] {
  const isMixed = mix.meanMs.has("upgrade");
  const areAllOld = prng.chance(0.5);
  const first = prng.below(mix.voters);
  return Array.from({ length: mix.voters + mix.spares }, (_, slot) => {
    const isOld = areAllOld || slot === first || prng.chance(0.5);
    return isMixed && isOld && slot < mix.voters ? OLD_VERSION : CURRENT_VERSION;
  });
}

/** The shares are small, because the clients of one service make a run about half as expensive again. */
function drawServices(prng: Prng): Partial<WorkloadOptions> {
  const clients = (share: number): number => (prng.chance(share) ? between(prng, 2, 4) : 0);
  return { users: clients(0.08), lockers: clients(0.05), candidates: clients(0.05) };
}

/**
 * A recipe replaces the profile, so that seeds cost no more. Its clients must get work done even on the slowest
 * network.
 */
function drawRecipe(prng: Prng, { users = 0, timeoutMs }: WorkloadOptions, hint: PlanHint): Partial<WorkloadOptions> {
  const [isDrawn, drawn, logsIn] = [prng.chance(0.2), prng.pick(RECIPES), prng.chance(0.25)];
  const profile = hint.workload?.profile ?? (isDrawn ? drawn : undefined);
  if (profile === undefined || !isRecipe(profile)) return {};
  return { profile, users: Math.max(users, logsIn ? 1 : 0), timeoutMs: Math.max(timeoutMs, 500) };
}

function drawWorkload(prng: Prng, rate: number): WorkloadOptions {
  return {
    profile: prng.pick(PROFILES),
    clients: between(prng, 2, 10),
    rate,
    keys: between(prng, 2, 20),
    watchers: between(prng, 0, 6),
    timeoutMs: prng.pick([200, 500, 1000, 2000, 5000]),
    maxOperations: Infinity,
  };
}
