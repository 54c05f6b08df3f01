/** Adds read replicas to a plan, with faults of their own. The plan keeps all its other options and faults. */
import type { Prng } from "@quorate/base";
import { between, gap } from "./draw.ts";
import { quietMs } from "./draw-faults.ts";
import { drawFault } from "./faults.ts";
import { type Fault, type FaultKind, isLasting, type Plan, type SimOptions } from "./plan.ts";
import type { PlanHint } from "./plan-hint.ts";

/** With three replicas, a learner fits only because they do not count for --max-learners. */
const COUNTS = [1, 2, 2, 2, 3];
const KINDS: readonly FaultKind[] = ["crash", "pause", "isolate", "removeMember"];
const MEAN_FAULTS = 4;

export function withReplicas(plan: Plan, prng: Prng, { only, favour = [] }: PlanHint): Plan {
  const options = { ...plan.options, replicas: prng.pick(COUNTS) };
  if (options.isSteady === true) return { ...plan, options };
  const kinds = [...new Set([...KINDS, ...plan.faults.map(({ kind }) => kind)])].filter((kind) => !isLasting(kind));
  const own = [...drawShortFaults(prng.fork("faults"), kinds, options), ...drawAbsence(prng.fork("absence"), options)];
  const allowed = own.filter(({ kind }) => only === undefined || [...only, ...favour].includes(kind));
  const faults = [...plan.faults, ...allowed.filter(({ atMs }) => atMs < options.durationMs)];
  return { ...plan, options, faults: faults.sort((a, b) => a.atMs - b.atMs) };
}

function drawShortFaults(prng: Prng, kinds: readonly FaultKind[], options: SimOptions): Fault[] {
  const faults: Fault[] = [];
  const nextGap = (): number => gap(prng, options.durationMs / MEAN_FAULTS);
  for (let atMs = quietMs(options) + nextGap(); atMs < options.durationMs; atMs += nextGap()) {
    const fault = drawFault(prng, prng.pick(kinds), atMs, options);
    if ("target" in fault)
      faults.push({ ...fault, target: { who: "replica", nth: prng.below(options.replicas ?? 1) } });
  }
  return faults;
}

/** Up to two replicas are down for long, and return together, so that their snapshots must take turns. */
function drawAbsence(prng: Prng, options: SimOptions): Fault[] {
  const thirdMs = Math.ceil(options.durationMs / 3);
  const atMs = quietMs(options) + prng.below(thirdMs);
  const downMs = between(prng, thirdMs >> 1, 2 * thirdMs);
  return Array.from({ length: prng.below(3) }, (_, nth) => ({
    atMs,
    kind: "crash",
    target: { who: "replica", nth },
    loss: "power",
    downMs,
  }));
}
