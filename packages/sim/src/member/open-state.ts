/** Opens the replicated state of a simulated member over its rows, as a server does over its backend file. */
import { type Machine, openMachine, type SimpleTokens } from "@quorate/machine";
import { minLeaseTtl } from "@quorate/member";
import type { MemberSettings } from "../run/plan.ts";
import { loadCheckpoint } from "./index-checkpoints.ts";
import { newTokens } from "./sim-auth.ts";
import type { SimBackend } from "./sim-backend.ts";

/** Learners that a cluster may have at once; must be the same on all members. */
export const MAX_LEARNERS = 3;
/** A clock step of more ticks than this means that the process was paused. That time does not count for leases. */
const MAX_CLOCK_STEP_TICKS = 3;

/** @param tokens of the running process, if it installs a snapshot. */
export function openState(
  backend: SimBackend,
  settings: MemberSettings,
  tokens: SimpleTokens | undefined = newTokens(settings),
): Machine {
  const lessor = {
    minTtlSeconds: minLeaseTtl(settings),
    maxClockStepMs: MAX_CLOCK_STEP_TICKS * settings.tickMs,
    checkpointIntervalMs: settings.checkpointIntervalMs,
  };
  return openMachine(backend, { lessor, maxLearners: MAX_LEARNERS, tokens }, loadCheckpoint(backend));
}
