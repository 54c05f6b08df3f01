/** The two pages of help that belong to no command. Each fits a screen of 24 lines and 80 columns. */
import type { Command } from "./command.ts";
import { GLOBAL_FLAGS } from "./global-flags.ts";
import { flagName } from "./values.ts";

export type Sections = readonly (readonly [title: string, commands: readonly Command[]])[];

const NAME_COLUMNS = 12;
const CELL_COLUMNS = 39;
const FLAG_COLUMNS = 32;

/** Formats the output of `quorate help`. The commands in `others` are listed without their summaries. */
export function overview(sections: Sections, others: readonly Command[]): string {
  return [
    "Usage: quorate COMMAND [ARGUMENTS] [--endpoints HOST:PORT] [--json]",
    "       quorate [FLAGS]     start a member; quorate --help lists its flags",
    ...sections.flatMap(([title, commands]) => ["", `${title}:`, ...inTwoColumns(commands)]),
    "",
    `Also: ${others.map(({ name }) => name).join(" ")}`,
    "More: quorate help COMMAND, quorate help flags, quorate version",
  ].join("\n");
}

export function globalFlagsHelp(): string {
  const lines = Object.entries(GLOBAL_FLAGS).flatMap(([key, { short, value = "", about, isHidden }]) => {
    const spelling = `${short === undefined ? "" : `-${short}, `}--${flagName(key)} ${value}`;
    return isHidden === true ? [] : [`  ${spelling}`.padEnd(FLAG_COLUMNS - 2).concat(" ", about)];
  });
  return [
    "Flags of all client commands, before or after the command:",
    ...lines,
    "",
    "Each also has a variable: ETCDCTL_ENDPOINTS for --endpoints, and so on.",
  ].join("\n");
}

function inTwoColumns(commands: readonly Command[]): string[] {
  const cells = commands.map(({ name, summary }) => `  ${name.padEnd(NAME_COLUMNS)}${summary}`);
  const height = Math.ceil(cells.length / 2);
  return cells.slice(0, height).map((left, i) => (left.padEnd(CELL_COLUMNS) + (cells[height + i] ?? "")).trimEnd());
}
