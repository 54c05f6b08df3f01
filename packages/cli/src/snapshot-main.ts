/** `quorate snapshot`: etcdutl's restore and status commands. A separate program, which a member never loads. */
import type { Progress } from "@quorate/telemetry";
import { isEtcdTool } from "./dispatch.ts";
import { runCommand } from "./node-command.ts";
import { type Bump, chooseBump } from "./snapshot/bump.ts";
import { type RestoreRequest, readSnapshotCommand } from "./snapshot/command.ts";
import { describeAuth, describeSize } from "./snapshot/contents.ts";
import { highestRevisionBeside, highestRevisionSetAside } from "./snapshot/node-highest-revision.ts";
import { describeMember, restoreSnapshot } from "./snapshot/node-restore.ts";
import { readStatus } from "./snapshot/node-status.ts";
import { formatStatus } from "./snapshot/status.ts";

async function restore(request: RestoreRequest, progress: Progress): Promise<undefined> {
  const known = [await highestRevisionBeside(request.file), await highestRevisionSetAside(request.dataDir)];
  const keepsRevisions = request.keepsRevisions === true || isEtcdTool(process.argv[1]);
  let chosen: Bump | undefined;
  const choose = (base: number, saved: number): number => {
    const revisions = { saved, base, highest: Math.max(...known, saved), nowMs: Date.now() };
    chosen = chooseBump({ ...request, keepsRevisions }, revisions);
    return chosen.bump;
  };
  const { plan, revision, savedRevision, sizeBytes, savedBytes, isAuthEnabled } = await restoreSnapshot(
    { ...request, chooseBump: choose, mayBlock: true },
    progress,
  );
  const raised = revision === savedRevision ? "" : `, raised to ${revision}`;
  progress.say(
    `restored ${request.file} to ${request.dataDir}: revision ${savedRevision}${raised}, ${describeMember(plan)}`,
  );
  progress.say(`${describeAuth(isAuthEnabled)} Users and roles are those that were saved with these keys.`);
  progress.say("Leases start their TTL again, or the remaining TTL of their last checkpoint.");
  progress.say(describeSize(sizeBytes, savedBytes));
  progress.say("The directory is for Quorate. For etcd, restore the same snapshot with etcd's own etcdutl.");
  if (chosen?.warning !== undefined) progress.say(chosen.warning);
}

await runCommand(async (argv, progress) => {
  const command = readSnapshotCommand(argv);
  if (command.kind === "status")
    return { kind: "print", text: formatStatus(await readStatus(command.file, progress), command.format) };
  return command.kind === "restore" ? restore(command.request, progress) : command;
});
