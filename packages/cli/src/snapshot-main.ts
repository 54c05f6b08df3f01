/** `quorate snapshot`: etcdutl's restore and status commands. A separate program, which a member never loads. */
import { existsSync } from "node:fs";
import { BboltImage } from "@quorate/storage";
import type { Progress } from "@quorate/telemetry";
import { runCommand } from "./node-command.ts";
import { type RestoreRequest, readSnapshotCommand } from "./snapshot/command.ts";
import { findMemberSource } from "./snapshot/node-member-source.ts";
import { describeMember, restoreSnapshot } from "./snapshot/node-restore.ts";
import { BadFileError, checkCopy, withFile } from "./snapshot/node-saved-file.ts";
import { formatStatus, type StatusFormat, statusOf } from "./snapshot/status.ts";

function status(file: string, format: StatusFormat, progress: Progress): string {
  const member = findMemberSource(file);
  if (member !== undefined) {
    const data = `the member's data is in ${member.backend}, which a restore from this path uses`;
    if (!existsSync(file)) throw new BadFileError(`${file} does not exist: ${data}`);
    progress.say(`Warning: ${data}`);
  }
  const figures = withFile(file, (source) => {
    checkCopy(file, source, progress);
    return statusOf(new BboltImage(source));
  });
  return formatStatus(figures, format);
}

async function restore(request: RestoreRequest, progress: Progress): Promise<undefined> {
  const { plan, revision } = await restoreSnapshot(request, progress);
  progress.say(`restored ${request.file} to ${request.dataDir}: revision ${revision}, ${describeMember(plan)}`);
}

await runCommand(async (argv, progress) => {
  const command = readSnapshotCommand(argv);
  if (command.kind === "status") return { kind: "print", text: status(command.file, command.format, progress) };
  return command.kind === "restore" ? restore(command.request, progress) : command;
});
