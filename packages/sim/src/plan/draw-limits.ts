/** Draws limits near what a plan's clients use, so that some calls pass, some wait and some are refused. */
import type { Prng } from "@quorate/base";
import type { LimitSettings, SimOptions } from "./plan.ts";

export function drawLimits(prng: Prng, { workload, voters, isSteady }: SimOptions): LimitSettings {
  const callsPerSecond = Math.ceil((workload.rate / voters) * prng.pick([0.5, 1, 2])) + 2;
  return {
    callsPerSecond,
    bytesPerSecond: callsPerSecond * prng.pick([50, 200, 2_000]),
    maxQueuedCalls: prng.pick([0, 2, 1_000]),
    maxKeys: 1 + prng.below(2 * workload.keys),
    maxBytes: prng.pick([200, 2_000, 50_000]),
    reloadMs: prng.pick([700, 3_000]),
    sparesCanary: isSteady === true,
  };
}
