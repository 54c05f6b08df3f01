/** Runs one seed in a mutant's arena: a whole cluster, or testkit's random schedules and raft-phases.ts. */
import { RaftCluster } from "@quorate/testkit";
import { runSealedSeed } from "../node-sim-job.ts";
import { runPlan } from "../run/simulation.ts";
import type { Finding } from "./arena-command.ts";
import type { Mutant } from "./mutant.ts";
import { runPhases } from "./raft-phases.ts";
import { drawRaftSchedule } from "./raft-schedules.ts";

/** The mutant is active only if this process has registered it. */
export function findingAt(seed: number, { arena, hint = {} }: Mutant): Finding | undefined {
  return arena === "raft" ? raftFindingAt(seed) : runSealedSeed(seed, hint, runPlan).failure;
}

/** `rule` is the name of what was thrown: a broken rule of raft, or an invariant that its code checks itself. */
function raftFindingAt(seed: number): Finding | undefined {
  try {
    runPhases(seed);
    new RaftCluster(seed, drawRaftSchedule(seed), () => {}).run();
    return undefined;
  } catch (error) {
    if (!(error instanceof Error)) return { seed, rule: "thrown", sentence: String(error) };
    return { seed, rule: error.name, sentence: error.message };
  }
}
