/** `quorate migrate`: plans a migration to Quorate or back to etcd. A separate program, which a member never loads. */
import { nodeTlsHost } from "@quorate/flags";
import { readMigrateCommand } from "./migrate/command.ts";
import { inspectCluster } from "./migrate/node-inspect.ts";
import { formatReport, reportOn } from "./migrate/report.ts";
import { runCommand } from "./node-command.ts";

const EXIT_NOT_READY = 1;
const EXIT_CHECK_FAILED = 2;

await runCommand(async (argv) => {
  const command = readMigrateCommand(argv, process.env, nodeTlsHost);
  if (command.kind !== "check") return command;
  const { request } = command;
  const report = reportOn(await inspectCluster(request), request);
  if (!report.canGo) process.exitCode = EXIT_NOT_READY;
  return { kind: "print", text: formatReport(report, request.format) };
}, EXIT_CHECK_FAILED);
