/** Draws what a seed's schedule is like: its cluster, its limits, and which faults and calls happen how often. */
import type { Prng } from "@quorate/base";
import { LIMITS, type Limits } from "../../limits.ts";
import { drawScarcity, limitsFor, type Scarcity } from "./scarcity.ts";

export const CALLS = [
  "propose",
  "retry",
  "proposeAsLeader",
  "read",
  "addMember",
  "removeMember",
  "transferLeadership",
  "snapshot",
  "backup",
] as const;
export const FAULTS = [
  "stop",
  "crash",
  "crashInWrite",
  "crashAll",
  "upgrade",
  "damage",
  "pause",
  "stallDisk",
  "isolate",
  "cutLink",
] as const;

/** These belong to the parts of the library that a program need not use. */
export const OPTIONAL_CALLS = ["addNonVoter", "promoteMember"] as const;
export const OPTIONAL_FAULTS = ["move"] as const;

export type Call = (typeof CALLS | typeof OPTIONAL_CALLS)[number];
export type Fault = (typeof FAULTS | typeof OPTIONAL_FAULTS)[number];

/** A time in milliseconds is the longest that is drawn, and a rate is a probability. */
export type Plan = {
  readonly voters: number;
  readonly steps: number;
  readonly stepMs: number;
  /** Each kind is listed as often as its weight says. */
  readonly calls: readonly Call[];
  readonly faults: readonly Fault[];
  readonly faultRate: number;
  /** How often a fault hits the leader instead of any replica. */
  readonly leaderRate: number;
  readonly faultMs: number;
  /** How often an action is repeated at once, on any replica. */
  readonly burstRate: number;
  readonly abortRate: number;
  /** How often an added member is never started. */
  readonly absentRate: number;
  readonly hasDisaster: boolean;
  readonly limits: Limits;
  readonly options: {
    readonly snapshotEvery: number | undefined;
    readonly snapshotEveryBytes: number;
    readonly timeoutMs: number;
  };
  readonly log: { readonly segmentSizeBytes: number; readonly keepSegments: number; readonly keepSnapshots: number };
  readonly diskMs: number;
  readonly linkMs: number;
  readonly lossRate: number;
  readonly chunkMs: number;
  /** How often a transfer breaks, a state file cannot be written, or the machine's `snapshot` throws. */
  readonly breakRate: number;
  /** How often a replica lacks the optional parts of its storage or transport, as a user's own may. */
  readonly plainRate: number;
  readonly newVersionRate: number;
  readonly applyMs: number;
  readonly snapshotMs: number;
  readonly restoreMs: number;
  /** How often `apply` fails halfway, which must end the replica. */
  readonly applyFailRate: number;
  /** The step before which the last of the first members starts. */
  readonly lateStep: number;
  /** The late member's operator lists other first members. */
  readonly hasWrongMembers: boolean;
  readonly scarcity: Scarcity;
  /** How often a replica starts with the option `quickRestart`. */
  readonly quickRate: number;
  /** How often the files that a machine has set aside lose their end. */
  readonly cutRate: number;
};

/** Narrows the plans to those in which a bug can show. The schedule stays random. */
export type PlanHint = Partial<Omit<Plan, "limits" | "options" | "scarcity">> & {
  /** The one resource that is scarce, if any. */
  readonly scarce?: "links" | "disks";
  readonly limits?: Partial<Limits>;
  readonly options?: Partial<Plan["options"]>;
};

export function drawHintedPlan(prng: Prng, { scarce, limits, options, ...fixed }: PlanHint): Plan {
  for (let attempt = 0; ; attempt++) {
    const plan = drawPlan(prng.fork(`${attempt}`));
    const { links, disks, cpu, demand } = plan.scarcity;
    const found = Object.entries({ links, disks, cpu }).flatMap(([name, value]) => (value ? name : []));
    if (`${found}` === (scarce ?? "") && (scarce !== "links" || demand !== undefined))
      return { ...plan, ...fixed, limits: { ...plan.limits, ...limits }, options: { ...plan.options, ...options } };
  }
}

export function drawPlan(prng: Prng): Plan {
  const own = prng.fork("scarcity");
  const scarcity = drawScarcity(own);
  const parts = prng.fork("parts");
  const plan = withOptionalParts(drawFaults(prng), parts);
  const { demand, disks } = scarcity;
  const loadOptions = { snapshotEvery: own.pick([100, undefined]), snapshotEveryBytes: 1 << 26, timeoutMs: 7_000 };
  return {
    ...plan,
    scarcity,
    limits: { ...plan.limits, ...limitsFor(scarcity, own) },
    options: demand ? loadOptions : plan.options,
    log: disks ? { ...plan.log, segmentSizeBytes: 1_024 } : plan.log,
  };
}

function withOptionalParts(plan: Omit<Plan, "scarcity" | "quickRate" | "cutRate">, prng: Prng): Omit<Plan, "scarcity"> {
  if (prng.chance(0.5)) return { ...plan, quickRate: 0, cutRate: 0 };
  const times = <T>(kind: T, counts: readonly number[]): T[] => new Array<T>(prng.pick(counts)).fill(kind);
  const quickRate = prng.pick([0, 0.8, 1, 1]);
  const calls = prng.chance(0.5) ? OPTIONAL_CALLS.flatMap((call) => times(call, [1, 1, 3])) : [];
  const stops = quickRate > 0 ? times<Fault>("stop", [1, 2, plan.faults.length]) : [];
  return {
    ...plan,
    quickRate,
    calls: [...plan.calls, ...calls],
    faults: [...plan.faults, ...stops, ...times<Fault>("move", [0, 0, 1, 2])],
    limits: { ...plan.limits, suspendMs: prng.pick([300, 3_000]) },
    cutRate: prng.pick([0, 0.1, 0.5]),
  };
}

function drawFaults(prng: Prng): Omit<Plan, "scarcity" | "quickRate" | "cutRate"> {
  const weighted = <T>(kinds: readonly T[]): T[] =>
    kinds.flatMap((kind) => new Array<T>(prng.pick([0, 0, 1, 1, 4])).fill(kind));
  const changesMembers = prng.chance(0.6);
  return {
    voters: prng.pick([1, 1, 2, 3, 3, 3, 3, 3, 4, 5]),
    steps: prng.pick([60, 100, 160]),
    stepMs: prng.pick([60, 150, 300]),
    calls: [
      ...new Array<Call>(prng.pick([4, 12, 24])).fill("propose"),
      "read",
      "read",
      ...weighted(CALLS).filter((call) => changesMembers || !call.endsWith("Member")),
    ],
    faults: [prng.pick(FAULTS), ...(prng.chance(0.5) ? weighted(FAULTS) : [prng.pick(FAULTS)])],
    faultRate: prng.pick([0.03, 0.06, 0.12]),
    leaderRate: prng.pick([0, 0.5]),
    faultMs: prng.pick([300, 1_500, 1_500, 4_000, 4_000]),
    burstRate: prng.pick([0.1, 0.3, 0.5]),
    abortRate: prng.pick([0, 0, 0.2]),
    absentRate: prng.pick([0, 0.3, 1]),
    hasDisaster: prng.chance(0.2),
    limits: drawLimits(prng),
    options: {
      snapshotEvery: prng.pick([2, 4, 4, 10, 40, undefined, undefined]),
      snapshotEveryBytes: prng.pick([300, 1 << 26, 1 << 26]),
      timeoutMs: prng.pick([1_500, 7_000, 7_000]),
    },
    log: {
      segmentSizeBytes: prng.pick([1_024, 2_048, 32_768]),
      keepSegments: prng.pick([1, 5]),
      keepSnapshots: prng.pick([2, 5]),
    },
    diskMs: prng.pick([1, 5, 30]),
    linkMs: prng.pick([2, 20, 20, 300]),
    lossRate: prng.pick([0, 0, 0.02, 0.15]),
    chunkMs: prng.pick([2, 100, 500, 1_500]),
    breakRate: prng.pick([0, 0, 0.1]),
    plainRate: prng.pick([0, 0, 0, 0.3]),
    newVersionRate: prng.pick([0, 0.3, 0.5, 0.7, 1]),
    applyMs: prng.pick([0, 0, 8, 30]),
    snapshotMs: prng.pick([0, 30, 500]),
    restoreMs: prng.pick([0, 100, 700, 2_000, 5_000]),
    applyFailRate: prng.pick([0, 0, 0, 0.05]),
    lateStep: prng.pick([0, 0, 0, prng.below(60)]),
    hasWrongMembers: prng.chance(0.6),
  };
}

function drawLimits(prng: Prng): Limits {
  const tiny = {
    commandIds: [4, 8, 16],
    sessions: [1, 2, 4],
    resultLength: [12, 30, 60],
    resultsLength: [1, 40, 120],
    idsPerTurn: [1, 2, 5],
    pendingCommands: [3, 10],
    messageBytes: [1, 100, 300],
    probeBytes: [1, 100],
    inflightMessages: [2, 8],
    uncommittedBytes: [300, 1_000],
    appliedBytes: [1, 100, 300],
    retainedEntries: [1, 5, 20],
    snapshotEntries: [2, 2, 4, 4],
    stateBytesPerEntry: [5, 40],
    longLogEntries: [5, 12],
    longLogBytes: [200, 600],
    thrownIndexes: [2, 4],
    reportedIndexes: [1, 2],
    digests: [1, 3],
    stateFileBytes: [1, 1, 50, 120],
    blockBytes: [40, 80, 160],
  };
  const limits = { ...LIMITS };
  for (const name of Object.keys(tiny) as (keyof typeof tiny)[])
    limits[name] = prng.pick([...tiny[name], LIMITS[name]]);
  return limits;
}
