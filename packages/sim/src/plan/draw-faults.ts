/**
 * Draws the faults of a plan, sorted by time. Each kind has its own schedule and each fault its own random stream, so
 * disabling one kind does not move the others.
 */
import type { Prng } from "@quorate/base";
import { between, gap } from "./draw.ts";
import type { Mix } from "./draw-mix.ts";
import { drawScenario } from "./draw-scenarios.ts";
import { drawFault } from "./faults.ts";
import { electionMs, type Fault, type SimOptions } from "./plan.ts";

/** Enough for a minute of faults. A longer plan would be unreadable. */
const MAX_FAULTS = 200;
/** An election takes one to two timeouts and may split the vote. Faults wait until there is probably a leader. */
const QUIET_ELECTIONS = 3;

/** The earliest time of a fault. */
export function quietMs(options: SimOptions): number {
  return QUIET_ELECTIONS * electionMs(options);
}

/** Faults start between `quietMs` and the end of the fault phase. Some outlast it. */
export function drawFaults(prng: Prng, mix: Mix, options: SimOptions): Fault[] {
  const startMs = quietMs(options);
  const faults: Fault[] = [];
  for (const [kind, meanMs] of mix.meanMs) {
    let atMs = startMs;
    for (let n = 0; n < MAX_FAULTS; n++) {
      const own = prng.fork(`fault ${kind} ${n}`);
      atMs += gap(own, meanMs);
      if (atMs >= options.durationMs) break;
      faults.push(drawFault(own, kind, atMs, options));
    }
  }
  for (const name of mix.scenarios) {
    const own = prng.fork(`scenario ${name}`);
    // Start in the first half, so that most of the scenario fits.
    const latest = Math.max(startMs, Math.floor(options.durationMs / 2));
    faults.push(...drawScenario(own, name, between(own, startMs, latest), options));
  }
  return faults
    .filter(({ atMs }) => atMs < options.durationMs)
    .sort((a, b) => a.atMs - b.atMs)
    .slice(0, MAX_FAULTS);
}
