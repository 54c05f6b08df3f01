/** The program as `etcdutl`: `defrag`, `hashkv` and `version`. A separate program, which a member never loads. */
import type { EarlyExit } from "@quorate/flags";
import { readEtcdutlCommand } from "./etcdutl/command.ts";
import { defragmentDirectory } from "./etcdutl/node-defrag.ts";
import { hashLines, hashStoredKeys } from "./etcdutl/node-hashkv.ts";
import { runCommand } from "./node-command.ts";
import { toolVersionLines } from "./offline/tool-version.ts";

function print(lines: readonly string[]): EarlyExit {
  return { kind: "print", text: `${lines.join("\n")}\n` };
}

await runCommand(async (argv, progress) => {
  const command = readEtcdutlCommand(argv);
  if (command.kind === "version") return print(toolVersionLines("etcdutl", process.env));
  if (command.kind === "hashkv")
    return print(hashLines(await hashStoredKeys(command.path, command.revision, progress), command.format));
  if (command.kind !== "defrag") return command;
  progress.say(await defragmentDirectory(command.dataDir));
  return undefined;
});
