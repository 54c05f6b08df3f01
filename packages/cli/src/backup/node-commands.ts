/** The commands of `quorate backup`. */
import type { Command } from "../ctl/command.ts";
import { list, verify } from "./node-inspect.ts";
import { run } from "./node-run.ts";
import { restore } from "./restore/node-command.ts";

export const backup: Command = {
  name: "backup",
  summary: "back up continuously, and restore any revision or time",
  commands: [run, list, verify, restore],
};
