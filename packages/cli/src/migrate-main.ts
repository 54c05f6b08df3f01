/** `quorate migrate ...`: tells an operator how a running cluster changes to Quorate, or back. A program of its own: no start of a member loads it. */
import { messageOf, unreachable } from "@quorate/base";
import { errorText, nodeTlsHost } from "@quorate/flags";
import { readMigrateCommand } from "./migrate/command.ts";
import { lookAtCluster } from "./migrate/node-look.ts";
import { formatReport, reportOn } from "./migrate/report.ts";

const EXIT_MEND = 1;
const EXIT_BLIND = 2;

/** The words behind `quorate migrate`. */
async function main(argv: readonly string[]): Promise<void> {
  const command = readMigrateCommand(argv, process.env, nodeTlsHost);
  switch (command.kind) {
    case "print":
      process.stdout.write(command.text);
      return;
    case "refuse":
      fail(command.problem);
      return;
    case "check": {
      const { request } = command;
      const report = reportOn(await lookAtCluster(request), request);
      process.stdout.write(formatReport(report, request.format));
      process.exitCode = report.canGo ? 0 : EXIT_MEND;
      return;
    }
    default:
      unreachable(command);
  }
}

function fail(problem: string): void {
  process.stderr.write(errorText(problem));
  process.exitCode = EXIT_BLIND;
}

await main(process.argv.slice(3)).catch((error: unknown) => fail(messageOf(error)));
