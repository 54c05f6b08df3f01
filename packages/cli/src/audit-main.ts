/** `quorate audit`: searches the audit logs of members. A separate program, which a member never loads. */
import { readAuditCommand } from "./audit/command.ts";
import { searchLogs } from "./audit/node-search.ts";
import { runCommand } from "./node-command.ts";

// EPIPE means that the program reading our output, such as `head`, has exited. That is not a failure.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") process.exit();
  throw error;
});

await runCommand(async (argv) => {
  const clock = { nowMs: Date.now(), offsetAt: (ms: number) => 0 - new Date(ms).getTimezoneOffset() };
  const command = readAuditCommand(argv, clock);
  if (command.kind !== "search") return command;
  await searchLogs(command);
  return undefined;
});
