/** `quorate snapshot`: etcdutl's restore and status commands. A separate program, which a member never loads. */
import type { Progress } from "@quorate/telemetry";
import { runCommand } from "./node-command.ts";
import { checkBump } from "./snapshot/bump.ts";
import { type RestoreRequest, readSnapshotCommand } from "./snapshot/command.ts";
import { describeAuth, describeSize } from "./snapshot/contents.ts";
import { highestRevisionBeside } from "./snapshot/node-highest-revision.ts";
import { describeMember, restoreSnapshot } from "./snapshot/node-restore.ts";
import { readStatus } from "./snapshot/node-status.ts";
import { formatStatus } from "./snapshot/status.ts";

async function restore(request: RestoreRequest, progress: Progress): Promise<undefined> {
  const { bumpRevision: bump, file } = request;
  const backedUp = await highestRevisionBeside(file);
  const warnings: string[] = [];
  const checkRevision = (lastRow: number, saved: number): void => {
    const revisions = { base: bump === 0 ? saved : lastRow, highestRevision: Math.max(backedUp, saved) };
    warnings.push(...checkBump({ bump, ...revisions, nowMs: Date.now() }));
  };
  const { plan, revision, sizeBytes, savedBytes, isAuthEnabled } = await restoreSnapshot(
    { ...request, checkRevision, mayBlock: true },
    progress,
  );
  progress.say(`restored ${request.file} to ${request.dataDir}: revision ${revision}, ${describeMember(plan)}`);
  progress.say(`${describeAuth(isAuthEnabled)} Users and roles are those that were saved with these keys.`);
  progress.say("Leases start their TTL again, or the remaining TTL of their last checkpoint.");
  progress.say(describeSize(sizeBytes, savedBytes));
  progress.say("The directory is for Quorate. For etcd, restore the same snapshot with etcd's own etcdutl.");
  for (const warning of warnings) progress.say(warning);
}

await runCommand(async (argv, progress) => {
  const command = readSnapshotCommand(argv);
  if (command.kind === "status")
    return { kind: "print", text: formatStatus(await readStatus(command.file, progress), command.format) };
  return command.kind === "restore" ? restore(command.request, progress) : command;
});
