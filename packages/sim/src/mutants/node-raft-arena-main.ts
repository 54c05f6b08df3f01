/**
 * The arena for raft mutants: runs testkit's random schedules and raft-phases.ts on raft members alone. It has the
 * simulator's command line and output, so the mutant runner treats both alike. Prints a line of JSON for each failed
 * seed, and one at the end.
 *
 *     node packages/sim/dist/mutants/node-raft-arena-main.js --seeds 100 --from 1 --stop-at-first
 */
import { parseArgs } from "node:util";
import { RaftCluster } from "@quorate/testkit";
import { runPhases } from "./raft-phases.ts";
import { drawRaftSchedule } from "./raft-schedules.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "1" },
    from: { type: "string", default: "1" },
    "stop-at-first": { type: "boolean", default: false },
    // The simulator's options, accepted and ignored.
    quiet: { type: "boolean", default: false },
    hint: { type: "string" },
    jobs: { type: "string" },
  },
});
const from = Number(values.from);
const count = Number(values.seeds);
if (!Number.isSafeInteger(from) || !Number.isSafeInteger(count))
  throw new Error("--from and --seeds are whole numbers");

let seeds = 0;
let failed = 0;
for (let seed = from; seed < from + count; seed++) {
  seeds++;
  const failure = failureOf(seed);
  if (failure === undefined) continue;
  failed++;
  process.stdout.write(`${JSON.stringify({ seed, ...failure })}\n`);
  if (values["stop-at-first"]) break;
}
process.stdout.write(`${JSON.stringify({ seeds, failed })}\n`);
process.exitCode = failed === 0 ? 0 : 1;

/** `rule` is the name of what was thrown: a broken rule of raft, or an invariant that its code checks itself. */
function failureOf(seed: number): { readonly rule: string; readonly sentence: string } | undefined {
  try {
    runPhases(seed);
    new RaftCluster(seed, drawRaftSchedule(seed), () => {}).run();
    return undefined;
  } catch (error) {
    if (!(error instanceof Error)) return { rule: "thrown", sentence: String(error) };
    return { rule: error.name, sentence: error.message };
  }
}
