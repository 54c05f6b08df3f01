/** commands.md: the client commands, and the separate programs, which declare their flags as etcd's tools do. */
import * as cli from "@quorate/cli";
import { environmentName, type Command as Program } from "@quorate/flags";
import { code, fenced, link, page, prose, table } from "./markdown.ts";

/** @param path such as "quorate lease grant". */
type Section = { readonly path: string; readonly blocks: readonly string[] };

export function commandsPage(): string {
  // The table of client commands has placeholders for the separate programs, which replace them here.
  const own = [
    ...cli.PROGRAM_COMMANDS.flatMap((row) => sectionsOf(row, "quorate")),
    ...cli.PROGRAM_HELPS.map(sectionOf),
  ];
  const topOf = ({ path }: Section): string => path.split(" ", 2).join(" ");
  const missing = cli.PROGRAMS.find((name) => !own.some((section) => topOf(section) === `quorate ${name}`));
  if (missing !== undefined) throw new Error(`packages/cli/src/index.ts does not list the program ${missing}`);
  const listed = cli.COMMANDS.flatMap((row) => sectionsOf(row, "quorate"));
  const isReplaced = ({ path }: Section): boolean => own.some((other) => `${other.path} `.startsWith(`${path} `));
  const sections = [...listed.filter((section) => !isReplaced(section)), ...own];
  const tops = [...new Set(listed.map(topOf))];
  const globals = flagRows(cli.GLOBAL_FLAGS, (name) => [code(environmentName("ETCDCTL", name))]);
  return page("Commands", [
    "[The guide](../guides/cli.md) has examples, and [its reference](cli.md) the exit codes. Without a command, `quorate` starts a member with [these flags](flags.md).",
    tops.map((top) => link(top).replace("`quorate ", "`")).join(", "),
    "## Global flags",
    "They go before or after the command. A flag overrides its variable. The commands whose usage ends in `[flags]` " +
      "take only the flags that are listed with them.",
    table(["flag", "variable", "description"], globals),
    ...tops.flatMap((top) => [
      `## ${top}`,
      ...sections
        .filter((section) => topOf(section) === top)
        .flatMap(({ path, blocks }) => [path === top ? "" : `### ${path}`, ...blocks]),
    ]),
  ]);
}

function sectionsOf(row: cli.Command, parent: string): Section[] {
  const {
    name,
    aliases = [],
    summary,
    about = `${summary[0]!.toUpperCase()}${summary.slice(1)}.`,
    examples = [],
  } = row;
  const path = `${parent} ${name}`;
  const text = prose(about) + aliases.map((alias) => ` Also ${code(`${parent} ${alias}`)}.`).join("");
  if ("commands" in row)
    return [{ path, blocks: [text, fenced("sh", examples)] }, ...row.commands.flatMap((sub) => sectionsOf(sub, path))];
  const flags = table(["flag", "description"], flagRows(row.flags ?? {}));
  return [{ path, blocks: [code(`${path} ${row.args ?? ""}`.trim()), text, flags, fenced("sh", examples)] }];
}

function flagRows(flags: cli.Flags, more: (name: string) => string[] = () => []): string[][] {
  return Object.entries(flags).map(([key, { short, value, about }]) => {
    const name = cli.flagName(key);
    return [spelling(name, short, value), ...more(name), prose(about)];
  });
}

function sectionOf({ name: path, usage, about = [], notes = [], sections = [] }: Program): Section {
  const rows = sections
    .flatMap(([, flags]) => flags)
    .map(({ name, short, initial, help }) => [spelling(name, short), code(initial), prose(help)]);
  const synopses = usage.map(([synopsis]) => code(synopsis));
  return {
    path,
    blocks: [...synopses, ...[...about, ...notes].map(prose), table(["flag", "default", "description"], rows)],
  };
}

function spelling(name: string, short: string | undefined, value = ""): string {
  return [code(short && `-${short}`), code(`--${name} ${value}`.trim())].filter(Boolean).join(", ");
}
