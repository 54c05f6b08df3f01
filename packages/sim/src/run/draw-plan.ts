/**
 * From a seed to a plan, by swarm testing: each seed draws its own sizes, timings, limits and kinds of faults, so that a thousand seeds
 * are a thousand different clusters, and not a thousand runs of an average one. Each group of draws has its own stream.
 */
import { Prng } from "@quorate/base";
import { drawFaults } from "./draw-faults.ts";
import { drawLasting, drawLastingFaults } from "./draw-lasting.ts";
import { drawMix } from "./draw-mix.ts";
import { drawOptions } from "./draw-options.ts";
import type { Plan } from "./plan.ts";
import type { PlanHint } from "./plan-hint.ts";

/** The plan of a seed. The same seed and hint give the same plan, for ever within one version. */
export function drawPlan(seed: number, hint: PlanHint = {}): Plan {
  const prng = new Prng(seed).fork("plan");
  const lasting = drawLasting(prng.fork("lasting"), hint);
  if (lasting === undefined) return drawHinted(seed, prng, hint);
  const { options, faults } = drawHinted(seed, prng, lasting.hint);
  const all = [...drawLastingFaults(prng.fork("lasting faults"), lasting, options), ...faults];
  return { seed, options: { ...options, isSteady: lasting.isSteady }, faults: all.sort((a, b) => a.atMs - b.atMs) };
}

function drawHinted(seed: number, prng: Prng, hint: PlanHint): Plan {
  const mix = drawMix(prng.fork("mix"), hint);
  const options = drawOptions(prng, mix, hint);
  return { seed, options, faults: drawFaults(prng, mix, options) };
}
