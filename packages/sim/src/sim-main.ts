/** `npm run sim`: the simulator from the command line. */
import { join } from "node:path";
import { processOutput } from "./node-process-output.ts";
import { simCommand } from "./node-sim-command.ts";
import { runPlan } from "./run/simulation.ts";

process.exitCode = await simCommand(process.argv.slice(2), {
  runPlan,
  jobMain: join(import.meta.dirname, "node-job-main.ts"),
  ledgerPage: join(import.meta.dirname, "../../../data-sim/ledger.md"),
  regressionsFolder: join(import.meta.dirname, ".."),
  ...processOutput(),
});
