/** `quorate export ...`: the way back to etcd for a member that is stopped. A program of its own: no start of a member loads it. */
import { messageOf, unreachable } from "@quorate/base";
import { errorText } from "@quorate/flags";
import { Progress } from "@quorate/telemetry";
import { readExportCommand } from "./export/command.ts";
import { exportMember } from "./export/node-export.ts";
import { formatSummary } from "./export/summary.ts";

const EXIT_FAILED = 1;

/** The words behind `quorate export`. */
async function main(argv: readonly string[]): Promise<void> {
  const command = readExportCommand(argv);
  switch (command.kind) {
    case "print":
      process.stdout.write(command.text);
      return;
    case "refuse":
      fail(command.problem, command.exitCode);
      return;
    case "export": {
      const { stderr } = process;
      const progress = new Progress({ isTerminal: stderr.isTTY, write: (text) => void stderr.write(text) });
      const exported = await exportMember(command.request, progress);
      process.stdout.write(formatSummary(command.request, exported));
      return;
    }
    default:
      unreachable(command);
  }
}

function fail(problem: string, exitCode: number): void {
  process.stderr.write(errorText(problem));
  process.exitCode = exitCode;
}

await main(process.argv.slice(3)).catch((error: unknown) => fail(messageOf(error), EXIT_FAILED));
