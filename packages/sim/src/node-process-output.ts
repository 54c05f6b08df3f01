/** Where the commands print: the output of this process. A reader that has seen enough, as `head` has, ends neither run nor verdict. */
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
