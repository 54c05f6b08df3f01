/** Runs one seed in a mutant's arena: a whole cluster, or the random schedules of raft or of `quorate/replicate`. */
import { RaftCluster } from "@quorate/testkit";
import { runSealedSeed } from "../node-sim-job.ts";
import { runPlan } from "../run/simulation.ts";
import type { Finding } from "./arena-command.ts";
import type { Mutant } from "./mutant.ts";
import { runPhases } from "./raft-phases.ts";
import { drawRaftSchedule } from "./raft-schedules.ts";

/** The library's schedules are test code of another package, so they are loaded by their path, as patches name it. */
const REPLICATE_SCHEDULES = new URL("../../../replicate/src/testing/schedules/schedule.ts", import.meta.url);
type Schedules = {
  readonly runSchedule: (seed: number, watcher: object, hint?: object) => Promise<Finding | undefined>;
};

/** The mutant is active only if this process has registered it. */
export async function findingAt(
  seed: number,
  { arena, hint = {}, scheduleHint }: Mutant,
): Promise<Finding | undefined> {
  if (arena === "replicate")
    return ((await import(REPLICATE_SCHEDULES.href)) as Schedules).runSchedule(seed, {}, scheduleHint);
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
