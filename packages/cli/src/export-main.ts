/** `quorate export`: converts a stopped member's data for etcd. A separate program, which a member never loads. */
import { readExportCommand } from "./export/command.ts";
import { exportMember } from "./export/node-export.ts";
import { formatSummary } from "./export/summary.ts";
import { runCommand } from "./node-command.ts";

await runCommand(async (argv, progress) => {
  const command = readExportCommand(argv);
  if (command.kind !== "export") return command;
  return { kind: "print", text: formatSummary(command.request, await exportMember(command.request, progress)) };
});
