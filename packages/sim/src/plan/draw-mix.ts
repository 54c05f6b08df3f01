/** The first draw of a plan: the cluster size, the kinds of faults with their frequency, and the scenarios. */
import type { Prng } from "@quorate/base";
import { between, logBetween, weighted } from "./draw.ts";
import { FAULT_KINDS, needsOf } from "./faults.ts";
import { type FaultKind, isLasting } from "./plan.ts";
import { type PlanHint, SCENARIOS, type ScenarioName } from "./plan-hint.ts";

export type Mix = {
  readonly voters: number;
  readonly spares: number;
  /** The enabled kinds, each with its mean interval. */
  readonly meanMs: ReadonlyMap<FaultKind, number>;
  readonly scenarios: readonly ScenarioName[];
};

/** Numbers of voters with their weights in percent: mostly the recommended sizes, but also the others. */
const VOTERS = [
  [1, 8],
  [2, 4],
  [3, 44],
  [4, 5],
  [5, 29],
  [6, 3],
  [7, 7],
] as const;

const SCENARIO_NEEDS: { readonly [S in ScenarioName]: { readonly voters: number; readonly spares: number } } = {
  blackhole: { voters: 3, spares: 0 },
  swizzle: { voters: 2, spares: 0 },
  rollingRestart: { voters: 1, spares: 0 },
  rollingUpgrade: { voters: 1, spares: 0 },
  crashStorm: { voters: 1, spares: 0 },
  pauseLeader: { voters: 1, spares: 0 },
  crashLoop: { voters: 1, spares: 0 },
  flappingLeader: { voters: 3, spares: 0 },
  briefLeader: { voters: 3, spares: 0 },
  replaceMember: { voters: 3, spares: 1 },
  growAndShrink: { voters: 1, spares: 1 },
};

type Intensity = { readonly kind: number; readonly scenario: number; readonly slower: number };

/** The chance that a kind or a scenario is enabled, from seeds without faults to seeds with nearly all. */
const INTENSITIES: readonly (readonly [Intensity, number])[] = [
  [{ kind: 0, scenario: 0, slower: 1 }, 4],
  [{ kind: 0, scenario: 0.25, slower: 1 }, 16],
  [{ kind: 0.28, scenario: 0.12, slower: 1 }, 70],
  [{ kind: 0.8, scenario: 0.25, slower: 2.5 }, 10],
];

/** Faults with a permanent effect are rarer, or they would soon use up the cluster. */
const IRREVERSIBLE: ReadonlySet<FaultKind> = new Set(["damage", "wipe", "oldCopy", "removeMember", "scale", "upgrade"]);
const IRREVERSIBLE_SLOWER = 2.5;

/** Rarer than other kinds, because it also makes the cluster start with mixed versions. */
const UPGRADE_CHANCE = 0.12;

export function drawMix(prng: Prng, hint: PlanHint): Mix {
  // Grow the drawn cluster if the hint asks for faults that need more members.
  const asked = [...(hint.favour ?? []), ...(hint.only ?? [])].map(needsOf);
  const needs = [...asked, ...(hint.scenarios ?? []).map((name) => SCENARIO_NEEDS[name])];
  const drawnVoters = weighted(prng.fork("voters"), VOTERS);
  const voters = hint.voters ?? Math.max(drawnVoters, ...needs.map((need) => need.voters));
  const drawnSpares = between(prng.fork("spares"), 0, Math.max(0, Math.min(2, 9 - voters)));
  const spares = hint.spares ?? Math.max(drawnSpares, ...needs.map((need) => need.spares));
  const intensity = weighted(prng.fork("mood"), INTENSITIES);
  const meanMs = drawKinds(prng, { hint, voters, spares, ...intensity });
  const scenarios = drawScenarios(prng, { hint, voters, spares, chance: intensity.scenario });
  // A new version needs a restart, so most upgrades come with a rolling restart.
  const rolls = meanMs.has("upgrade") && !scenarios.includes("rollingRestart") && prng.fork("rolls").chance(0.7);
  return { voters, spares, meanMs, scenarios: rolls ? [...scenarios, "rollingRestart"] : scenarios };
}

type KindsDraw = {
  readonly hint: PlanHint;
  readonly voters: number;
  readonly spares: number;
  readonly kind: number;
  readonly slower: number;
};

function drawKinds(prng: Prng, { hint, voters, spares, kind: chance, slower }: KindsDraw): Map<FaultKind, number> {
  const meanMs = new Map<FaultKind, number>();
  for (const kind of FAULT_KINDS) {
    if (isLasting(kind)) continue;
    const own = prng.fork(`kind ${kind}`);
    const isDrawn = own.chance(kind === "upgrade" ? Math.min(chance, UPGRADE_CHANCE) : chance);
    const mean = logBetween(own, 4_000, 40_000) * slower * (IRREVERSIBLE.has(kind) ? IRREVERSIBLE_SLOWER : 1);
    const need = needsOf(kind);
    if (voters < need.voters || spares < need.spares) continue;
    const isFavoured = hint.favour?.includes(kind) ?? false;
    if (isFavoured) meanMs.set(kind, Math.min(mean, logBetween(own, 1_500, 5_000)));
    else if (hint.only !== undefined ? hint.only.includes(kind) : isDrawn) meanMs.set(kind, mean);
  }
  return meanMs;
}

type ScenariosDraw = {
  readonly hint: PlanHint;
  readonly voters: number;
  readonly spares: number;
  readonly chance: number;
};

function drawScenarios(prng: Prng, { hint, voters, spares, chance }: ScenariosDraw): ScenarioName[] {
  return SCENARIOS.filter((name) => {
    const isDrawn = prng.fork(`scenario ${name}`).chance(hint.only === undefined ? chance : 0);
    const need = SCENARIO_NEEDS[name];
    if (voters < need.voters || spares < need.spares) return false;
    return isDrawn || (hint.scenarios?.includes(name) ?? false);
  });
}
