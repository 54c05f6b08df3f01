/**
 * Combinations of faults that are harmful only together. A scenario is a list of ordinary faults, so it shrinks like
 * any other.
 */
import type { Prng } from "@quorate/base";
import { between, logBetween, shuffled } from "./draw.ts";
import {
  CURRENT_VERSION,
  electionMs,
  type Fault,
  type Loss,
  type SimOptions,
  type Slot,
  slotsOf,
  type Target,
} from "./plan.ts";
import type { ScenarioName } from "./plan-hint.ts";

const LOSSES: readonly Loss[] = ["kill", "power"];

type Draw = (prng: Prng, atMs: number, options: SimOptions) => Fault[];

const DRAWS: Readonly<Record<ScenarioName, Draw>> = {
  blackhole,
  swizzle,
  rollingRestart,
  rollingUpgrade,
  crashStorm,
  pauseLeader,
  crashLoop,
  flappingLeader,
  briefLeader,
  replaceMember,
  growAndShrink,
};

/** The faults of one scenario, starting at `atMs`. The caller drops those that would start too late. */
export function drawScenario(prng: Prng, name: ScenarioName, atMs: number, options: SimOptions): Fault[] {
  return DRAWS[name](prng, atMs, options);
}

/**
 * Isolates a member until the leader has compacted the entries that it lacks, so that it needs a snapshot, and
 * sometimes a second.
 */
function blackhole(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const { snapshotCount, catchUpEntries } = options.member;
  // About half of all operations write.
  const writesPerMs = options.workload.rate / 2 / 1000;
  const enoughMs = Math.ceil((1.5 * (snapshotCount + catchUpEntries)) / writesPerMs);
  const ms = Math.min(Math.max(enoughMs, 1000), Math.floor(options.durationMs * 0.6));
  const target: Target = { who: "slot", nth: prng.below(options.voters) };
  const first: Fault = { atMs, kind: "isolate", target, oneWay: false, ms };
  const crash: Fault = { atMs: atMs + ms + between(prng, 1, 500), kind: "crash", target, loss: "power", downMs: 500 };
  const again: Fault = { ...first, atMs: atMs + ms + between(prng, 50, 1000) };
  return prng.pick([[first], [first, crash], [first, again]]);
}

/**
 * Clogs links one by one and releases them in another order, so that messages arrive in bursts and overtake those of
 * other links.
 */
function swizzle(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const slots = slotsOf(options);
  const pairs: { from: Slot; to: Slot }[] = [];
  for (let from = 0; from < slots; from++)
    for (let to = 0; to < slots; to++) if (from !== to && prng.chance(0.6)) pairs.push({ from, to });
  const stepMs = logBetween(prng, 5, 500);
  const starts = shuffled(prng, pairs);
  const ends = new Map(shuffled(prng, pairs).map((pair, i) => [pair, i]));
  return starts.map((pair, i) => {
    const startMs = atMs + i * stepMs;
    const endMs = atMs + (pairs.length + (ends.get(pair) ?? 0)) * stepMs;
    return { atMs: startMs, kind: "clog", ...pair, ms: endMs - startMs };
  });
}

/** Restarts the voters one at a time. With mixed versions, each comes back with the current one. */
function rollingRestart(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const downMs = logBetween(prng, 50, 2_000);
  const betweenMs = downMs + logBetween(prng, 100, 4_000);
  const loss = prng.pick(LOSSES);
  return shuffled(prng, voterSlots(options)).flatMap((nth, i): Fault[] => {
    const target: Target = { who: "slot", nth };
    const restart: Fault = { atMs: atMs + i * betweenMs, kind: "crash", target, loss, downMs };
    if (options.member.versions[nth] === CURRENT_VERSION) return [restart];
    return [{ atMs: restart.atMs, kind: "upgrade", target, version: CURRENT_VERSION }, restart];
  });
}

/**
 * Every voter restarts gracefully with the next version, and then once more: with the one after it, or without the
 * flag.
 */
function rollingUpgrade(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const downMs = logBetween(prng, 50, 1_000);
  const betweenMs = downMs + logBetween(prng, 200, 2_000);
  return ["3.6.0", prng.pick(["3.7.0", "unset"])]
    .flatMap((claim) => shuffled(prng, voterSlots(options)).map((nth) => ({ claim, nth })))
    .map(({ claim, nth }, i) => ({
      atMs: atMs + i * betweenMs,
      kind: "restart",
      target: { who: "slot", nth },
      claim,
      downMs,
    }));
}

/** All members lose power at about the same time. */
function crashStorm(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const spreadMs = prng.pick([0, 0, 5, 50]);
  return Array.from({ length: slotsOf(options) }, (_, nth) => ({
    atMs: atMs + between(prng, 0, spreadMs),
    kind: "crash",
    target: { who: "slot", nth },
    loss: "power",
    downMs: logBetween(prng, 100, 3_000),
  }));
}

/** Pauses the leader until it is replaced. It resumes as a stale leader, which tests reads, leases and revocations. */
function pauseLeader(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const election = electionMs(options);
  return Array.from({ length: between(prng, 1, 4) }, (_, i) => ({
    atMs: atMs + i * 8 * election,
    kind: "pause",
    target: { who: "leader", nth: 0 },
    ms: Math.round(election * prng.pick([1.5, 2, 3, 6])),
  }));
}

/** A member crashes soon after each start, sometimes during the disk operations of its startup. */
function crashLoop(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const target: Target = { who: "slot", nth: prng.below(options.voters) };
  const faults: Fault[] = [];
  let at = atMs;
  for (let i = between(prng, 3, 8); i > 0; i--) {
    const downMs = logBetween(prng, 10, 500);
    if (prng.chance(0.4))
      faults.push({ atMs: at, kind: "crashInDisk", target, operations: logBetween(prng, 1, 30), downMs });
    else faults.push({ atMs: at, kind: "crash", target, loss: prng.pick(LOSSES), downMs });
    at += downMs + logBetween(prng, 20, 1_500);
  }
  return faults;
}

/** Repeatedly isolates the current leader for about the length of an election. */
function flappingLeader(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const election = electionMs(options);
  const oneWay = prng.chance(0.4);
  return Array.from({ length: between(prng, 3, 6) }, (_, i) => ({
    atMs: atMs + i * 3 * election,
    kind: "isolate",
    target: { who: "leader", nth: 0 },
    oneWay,
    ms: Math.round(election * prng.pick([0.7, 1.2, 2])),
  }));
}

/** A follower restarts and leads briefly, without the in-memory state that the others still have. */
function briefLeader(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const periodMs = between(prng, 2_500, 3_500);
  return Array.from({ length: between(prng, 2, 5) }, (_, i): Fault[] => {
    const [startMs, nth] = [atMs + i * periodMs, prng.below(options.voters)];
    return [
      { atMs: startMs, kind: "crash", target: { who: "follower", nth }, loss: "kill", downMs: 20 },
      { atMs: startMs + 250, kind: "transfer", nth },
      { atMs: startMs + between(prng, 600, 1_200), kind: "transfer", nth },
    ];
  }).flat();
}

/** A disk is lost: its member is removed, and a replacement is added as a learner and promoted. */
function replaceMember(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const target: Target = { who: "slot", nth: prng.below(options.voters) };
  const stepMs = between(prng, 1_000, 4_000);
  const downMs = 8 * stepMs;
  const lost: Fault = prng.chance(0.5)
    ? { atMs, kind: "wipe", target, downMs }
    : { atMs, kind: "damage", target, what: prng.pick(["bitrot", "latent", "misdirected"]), downMs };
  return [
    lost,
    { atMs: atMs + stepMs, kind: "removeMember", target },
    { atMs: atMs + 2 * stepMs, kind: "addMember", isLearner: true },
    { atMs: atMs + 3 * stepMs, kind: "promote" },
    { atMs: atMs + 4 * stepMs, kind: "promote" },
  ];
}

/** Adds and removes members, usually with a crash in between. */
function growAndShrink(prng: Prng, atMs: number, options: SimOptions): Fault[] {
  const stepMs = between(prng, 500, 4_000);
  const anyone = (): Target => ({ who: prng.pick(["leader", "slot"]), nth: prng.below(slotsOf(options)) });
  const isLearner = prng.chance(0.5);
  const crash: Fault = {
    atMs: atMs + between(prng, 0, 3 * stepMs),
    kind: "crash",
    target: anyone(),
    loss: "power",
    downMs: logBetween(prng, 50, 3_000),
  };
  const grow: Fault[] = [
    { atMs, kind: "addMember", isLearner },
    { atMs: atMs + stepMs, kind: "promote" },
    { atMs: atMs + 2 * stepMs, kind: "removeMember", target: anyone() },
    { atMs: atMs + 3 * stepMs, kind: "addMember", isLearner: !isLearner },
  ];
  return prng.chance(0.7) ? [...grow, crash] : grow;
}

function voterSlots({ voters }: SimOptions): Slot[] {
  return Array.from({ length: voters }, (_, slot) => slot);
}
