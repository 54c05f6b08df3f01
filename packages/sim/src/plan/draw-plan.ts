/**
 * Draws a plan from a seed, by swarm testing: each seed has its own sizes, timings, limits and kinds of faults, so a
 * thousand seeds test a thousand different clusters. Each group of draws has its own random stream.
 */

import { Prng } from "@quorate/base";
import { drawFaults } from "./draw-faults.ts";
import { drawLasting, drawLastingFaults } from "./draw-lasting.ts";
import { drawLimits } from "./draw-limits.ts";
import { drawMix } from "./draw-mix.ts";
import { drawOptions } from "./draw-options.ts";
import { withReplicas } from "./draw-replicas.ts";
import { drawSlow, isSlowSeed } from "./draw-slow.ts";
import { type Plan, slotsOf } from "./plan.ts";
import type { PlanHint } from "./plan-hint.ts";

const LASTING_SHARE = 0.14;
const LIMITS_SHARE = 0.2;
const SHORT_STALL_SHARE = 0.2;
/** The shares of plans with priorities. */
const PRIORITIES = { plain: 0.2, lasting: 0.55 };

/**
 * The plan of a seed. Within one version, the same seed and hint always give the same plan. A hint aims at one bug, so
 * its plans have lasting faults only if it names them, and otherwise no drawn priorities or limits.
 */
export function drawPlan(seed: number, { slow, diagnosis, shortStall, ...hint }: PlanHint = {}): Plan {
  const isSlow = slow ?? (Object.keys(hint).length === 0 && isSlowSeed(seed));
  const plan = drawOnLinks(seed, isSlow ? drawSlow(new Prng(seed).fork("slow links"), hint) : hint);
  const isAimed = Object.keys(hint).some((key) => key !== "limits" && key !== "replicas");
  const checksDiagnosis = diagnosis ?? !isAimed;
  const checksShortStall = shortStall ?? (!isAimed && new Prng(seed).fork("short stall").chance(SHORT_STALL_SHARE));
  const checks = { ...(checksDiagnosis && { checksDiagnosis }), ...(checksShortStall && { checksShortStall }) };
  return { ...plan, options: { ...plan.options, ...checks } };
}

function drawOnLinks(seed: number, { limits, replicas, ...hint }: PlanHint): Plan {
  const isFree = Object.keys(hint).length === 0;
  const drawn = drawUnlimited(seed, hint, isFree);
  const plan = replicas === true ? withReplicas(drawn, new Prng(seed).fork("replicas"), hint) : drawn;
  const { options } = plan;
  const prng = new Prng(seed).fork("limits");
  const isDrawn = prng.chance(LIMITS_SHARE) && isFree;
  if (!(limits ?? isDrawn) || options.member.limits !== undefined) return plan;
  return { ...plan, options: { ...options, member: { ...options.member, limits: drawLimits(prng, options) } } };
}

function drawUnlimited(seed: number, hint: PlanHint, isFree: boolean): Plan {
  const prng = new Prng(seed).fork("plan");
  const lasting = drawLasting(prng.fork("lasting"), hint, isFree ? LASTING_SHARE : 0);
  if (lasting === undefined) return withPriorities(drawHinted(seed, prng, hint), prng, isFree ? PRIORITIES.plain : 0);
  const { options, faults } = drawHinted(seed, prng, lasting.hint);
  const all = [...drawLastingFaults(prng.fork("lasting faults"), lasting, options), ...faults];
  all.sort((a, b) => a.atMs - b.atMs);
  const plan = { seed, options: { ...options, isSteady: lasting.isSteady }, faults: all };
  return withPriorities(plan, prng, lasting.kinds.length === 0 ? 1 : PRIORITIES.lasting);
}

function drawHinted(seed: number, prng: Prng, hint: PlanHint): Plan {
  const mix = drawMix(prng.fork("mix"), hint);
  const options = drawOptions(prng, mix, hint);
  return { seed, options, faults: drawFaults(prng, mix, options) };
}

function withPriorities(plan: Plan, prng: Prng, share: number): Plan {
  const { options } = plan;
  const own = prng.fork("priorities");
  if (!own.chance(share) || options.member.priorities !== undefined) return plan;
  const priorities = Array.from({ length: slotsOf(options) }, () => own.pick([0, 0, 1, 2]));
  return { ...plan, options: { ...options, member: { ...options.member, priorities } } };
}
