/** The command line of the simulator, from its words to an exit code. */
import { hasCode, messageOf } from "@quorate/base";
import type { CommandDeps } from "./command-deps.ts";
import { parseCommand, USAGE } from "./node-cli-options.ts";
import { runMany } from "./node-sim-many.ts";
import { runOne } from "./node-sim-one.ts";
import { runRegressions } from "./node-sim-regressions.ts";

/** @returns 0: all promises kept. 1: one was broken. 2: nothing ran, and a sentence says why. */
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
    // What cannot be read or written is the caller's mistake as well: a path that leads nowhere.
    if (!hasCode(error, "USAGE") && !(error instanceof Error && "syscall" in error)) throw error;
    deps.printError(`sim: ${messageOf(error)}\n`);
    return 2;
  }
}
