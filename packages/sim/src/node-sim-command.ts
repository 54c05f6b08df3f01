/** Runs the simulator's command line. */
import { hasCode, messageOf } from "@quorate/base";
import type { CommandDeps } from "./command-deps.ts";
import { parseCommand, USAGE } from "./node-cli-options.ts";
import { runMany } from "./node-sim-many.ts";
import { runOne } from "./node-sim-one.ts";
import { runRegressions } from "./node-sim-regressions.ts";

/** @returns the exit code: 0 on success, 1 for a violation, 2 for a usage error. */
export async function simCommand(argv: readonly string[], deps: CommandDeps): Promise<number> {
  try {
    const command = parseCommand(argv);
    switch (command.kind) {
      case "help":
        deps.print(USAGE);
        return 0;
      case "one":
        return runOne(command, deps);
      case "many":
        return await runMany(command, deps);
      case "regressions":
        return runRegressions(deps);
    }
  } catch (error) {
    // A file system error is a usage error too: a wrong path.
    if (!hasCode(error, "USAGE") && !(error instanceof Error && "syscall" in error)) throw error;
    deps.printError(`sim: ${messageOf(error)}\n`);
    return 2;
  }
}
