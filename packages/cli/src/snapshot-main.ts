/** `quorate snapshot ...`: what etcdutl does with the files of `etcdctl snapshot save`. A program of its own: no start of a member loads it. */
import { existsSync } from "node:fs";
import { idToHex, messageOf, unreachable } from "@quorate/base";
import { errorText } from "@quorate/flags";
import { BboltImage } from "@quorate/storage";
import { Progress } from "@quorate/telemetry";
import { type RestoreRequest, readSnapshotCommand } from "./snapshot/command.ts";
import { formatStatus, type StatusFormat } from "./snapshot/format-status.ts";
import { findMemberSource } from "./snapshot/node-member-source.ts";
import { restoreSnapshot } from "./snapshot/node-restore.ts";
import { BadFileError, checkCopy, withFile } from "./snapshot/node-saved-file.ts";
import { statusOf } from "./snapshot/status.ts";

const EXIT_FAILED = 1;

/** The words behind `quorate snapshot`. */
async function main(argv: readonly string[]): Promise<void> {
  const command = readSnapshotCommand(argv);
  switch (command.kind) {
    case "print":
      process.stdout.write(command.text);
      return;
    case "refuse":
      fail(command.problem, command.exitCode);
      return;
    case "status":
      status(command.file, command.format);
      return;
    case "restore":
      await restore(command.request);
      return;
    default:
      unreachable(command);
  }
}

function status(file: string, format: StatusFormat): void {
  const progress = stderrProgress();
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
  process.stdout.write(formatStatus(figures, format));
}

function stderrProgress(): Progress {
  const { stderr } = process;
  return new Progress({ isTerminal: stderr.isTTY, write: (text) => void stderr.write(text) });
}

async function restore(request: RestoreRequest): Promise<void> {
  const progress = stderrProgress();
  const { plan, revision } = await restoreSnapshot(request, progress);
  const [id, cluster] = [idToHex(plan.id), idToHex(plan.clusterId)];
  progress.say(
    `restored ${request.file} to ${request.dataDir}: revision ${revision}, member ${id} of ${plan.members.length} in cluster ${cluster}`,
  );
}

function fail(problem: string, exitCode: number): void {
  process.stderr.write(errorText(problem));
  process.exitCode = exitCode;
}

await main(process.argv.slice(3)).catch((error: unknown) => fail(messageOf(error), EXIT_FAILED));
