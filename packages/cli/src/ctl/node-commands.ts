/** The command table. */

import { VERSION } from "@quorate/base";
import { PROGRAMS } from "../dispatch.ts";
import { CLUSTER_COMMANDS } from "./admin/node-commands.ts";
import { type Command, command, findCommand } from "./command.ts";
import { completionCommand } from "./completion.ts";
import { dump } from "./data/dump.ts";
import { history } from "./data/history.ts";
import { lease } from "./data/lease.ts";
import { load } from "./data/node-load.ts";
import { elect, lock } from "./data/node-lock.ts";
import { watch } from "./data/node-watch.ts";
import { queue } from "./data/queue.ts";
import { get, ls } from "./data/read.ts";
import { txn } from "./data/txn.ts";
import { del, put } from "./data/write.ts";
import { globalFlagsHelp, overview, type Sections } from "./help.ts";
import { parseCommandLine } from "./node-parse.ts";

const DATA_COMMANDS: readonly Command[] = [
  get,
  put,
  del,
  ls,
  watch,
  history,
  txn,
  dump,
  load,
  lease,
  lock,
  elect,
  queue,
];

const SECTIONS: Sections = [
  ["Data", DATA_COMMANDS],
  ["Cluster", CLUSTER_COMMANDS],
];
const LISTED = SECTIONS.flatMap(([, commands]) => commands);

const help = command({
  name: "help",
  summary: "describe a command",
  args: "[command...]",
  async run({ out }, words) {
    const [first] = words;
    if (first === undefined) return out.value(overview(SECTIONS, OTHERS));
    if (first === "flags") return out.value(globalFlagsHelp());
    const line = parseCommandLine(COMMANDS, [...words, "--help"]);
    if (line.kind === "help") out.value(line.text);
  },
});

const version = command({
  name: "version",
  summary: "print the version",
  about: "Prints the version of this program. `quorate status` shows those of the members.",
  run: async ({ out }) => out.result({ version: VERSION, node: process.versions.node }, `quorate ${VERSION}`),
});

/** Placeholders for the commands that are separate programs, so that suggestions and completion know their names. */
const programs = PROGRAMS.filter((name) => findCommand(LISTED, name) === undefined).map((name) =>
  command({
    name,
    summary: `see quorate ${name} --help`,
    run: async ({ out }) => out.line(`Run quorate ${name} --help.`),
  }),
);

const OTHERS: readonly Command[] = [...programs, completionCommand(() => COMMANDS)];
export const COMMANDS: readonly Command[] = [...LISTED, ...OTHERS, version, help];
