/** The command line around the toy. The environment names its files: LEDGER_PAGE, REGRESSIONS_FOLDER. */
import { join } from "node:path";
import { processOutput } from "../node-process-output.ts";
import { simCommand } from "../node-sim-command.ts";
import { runToy } from "./toy-run.ts";

process.exitCode = await simCommand(process.argv.slice(2), {
  runPlan: runToy,
  jobMain: join(import.meta.dirname, "toy-job-main.ts"),
  ledgerPage: process.env["LEDGER_PAGE"] ?? "no-page.md",
  regressionsFolder: process.env["REGRESSIONS_FOLDER"] ?? "no-folder",
  ...processOutput(),
});
