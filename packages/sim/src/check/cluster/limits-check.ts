/** Turns failed self-checks of the members' limits (member/process-limits.ts) into violations. */
import { newViolation, type Violation } from "../../history/history.ts";
import type { LimitsWorld } from "../../member/process-limits.ts";
import type { SimMember } from "../../member/sim-member.ts";
import type { Plan } from "../../plan/plan.ts";
import { violate } from "../../start/checks.ts";
import type { EventQueue } from "../../world/event-queue.ts";

type World = { readonly queue: EventQueue; readonly isHealing: boolean };

export function limitsWorldOf(world: World, member: () => SimMember): LimitsWorld {
  return {
    isHealing: () => world.isHealing,
    broken: (rule, sentence) => violate(world, rule, `At ${member().lane}, ${sentence}`),
  };
}

/** At the end of a run, the usage of each quota must equal a recount. */
export function checkUsage(core: readonly SimMember[], { faults }: Plan): Violation[] {
  const hasAlteredRows = faults.some(({ kind }) => kind === "diverge");
  return core.flatMap(({ lane, running }) => {
    const miscount = running?.server.limiter?.findMiscount(hasAlteredRows);
    return miscount === undefined ? [] : newViolation("limits usage", `${lane} ${miscount}.`);
  });
}
