/** The dependencies of the commands, which tests replace. */
import type { RunPlan } from "./campaign/run-plan.ts";

export type CommandDeps = {
  readonly runPlan: RunPlan;
  /** The file that a job's process runs. */
  readonly jobMain: string;
  /** The page that holds the ledger. It is created if it is missing. */
  readonly ledgerPage: string;
  /** Holds regressions.txt. */
  readonly regressionsFolder: string;
  readonly print: (text: string) => void;
  readonly printError: (text: string) => void;
};
