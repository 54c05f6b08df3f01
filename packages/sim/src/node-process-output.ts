/** Prints to stdout and stderr. A closed pipe, as with `head`, neither stops the run nor changes its exit code. */
import type { CommandDeps } from "./command-deps.ts";

export function processOutput(): Pick<CommandDeps, "print" | "printError"> {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") throw error;
  });
  return {
    print: (text) => process.stdout.write(text),
    printError: (text) => process.stderr.write(text),
  };
}
