/** commands.md: the client commands, and the separate programs, which declare their flags as etcd's tools do. */
import * as cli from "@quorate/cli";
import { environmentName, type Command as Program } from "@quorate/flags";
import { code, fenced, link, page, prose } from "./markdown.ts";

type FlagItem = { readonly name: string; readonly spelling: string; readonly about: string };
type Section = {
  /** Such as "quorate lease grant". */
  readonly path: string;
  readonly blocks: readonly string[];
  readonly flags: readonly FlagItem[];
  readonly examples: readonly string[];
};

/** A shorter description is repeated, because it is quicker to read than a link is to follow. */
const MIN_LINKED_LENGTH = 42;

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
  const ordered = tops.flatMap((top) => sections.filter((section) => topOf(section) === top));
  const blocksOf = (section: Section): string[] => [
    section.path === topOf(section) ? "" : `### ${section.path}`,
    ...section.blocks,
    flagList(section, ordered.slice(0, ordered.indexOf(section))),
    fenced("sh", section.examples),
  ];
  return page("Commands", [
    "[The guide](../guides/cli.md) has examples and the exit codes. Without a command, `quorate` starts a member with [these flags](flags.md).",
    tops.map(shortLink).join(", "),
    "## Global flags",
    "They go before or after the command. Each overrides its variable, such as " +
      `${code(environmentName("ETCDCTL", "dial-timeout"))} for \`--dial-timeout\`. ` +
      "The commands whose usage ends in `[flags]` take only the flags that are listed with them.",
    listOf(itemsOf(cli.GLOBAL_FLAGS)),
    ...tops.flatMap((top) => [`## ${top}`, ...ordered.filter((section) => topOf(section) === top).flatMap(blocksOf)]),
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
    return [{ path, blocks: [text], flags: [], examples }, ...row.commands.flatMap((sub) => sectionsOf(sub, path))];
  const synopsis = row.args === undefined ? "" : code(`${path} ${row.args}`);
  return [{ path, blocks: [synopsis, text], flags: itemsOf(row.flags ?? {}), examples }];
}

function itemsOf(flags: cli.Flags): FlagItem[] {
  return Object.entries(flags).map(([key, { short, value, about }]) => itemOf(cli.flagName(key), short, about, value));
}

function sectionOf({ name: path, usage, about = [], notes = [], sections = [] }: Program): Section {
  const flags = sections
    .flatMap(([, flags]) => flags)
    .map(({ name, short, initial, help }) =>
      itemOf(name, short, initial === "" || initial === "false" ? help : `${help}; default ${initial}`),
    );
  const synopses = usage.map(([synopsis]) => code(synopsis));
  return { path, blocks: [...synopses, ...[...about, ...notes].map(prose)], flags, examples: [] };
}

function itemOf(name: string, short: string | undefined, about: string, value = ""): FlagItem {
  const spelling = [code(short && `-${short}`), code(`--${name} ${value}`.trim())].filter(Boolean).join(", ");
  return { name, spelling, about };
}

function listOf(flags: readonly FlagItem[]): string {
  return flags.map(({ spelling, about }) => `- ${spelling}: ${prose(about)}`).join("\n");
}

/** Lists the flags of a section. Those that an earlier section describes in the same words get a link to it instead. */
function flagList({ flags }: Section, earlier: readonly Section[]): string {
  const sourceOf = ({ name, about }: FlagItem): string | undefined =>
    about.length < MIN_LINKED_LENGTH
      ? undefined
      : earlier.find((other) => other.flags.some((flag) => flag.name === name && flag.about === about))?.path;
  const groups = Map.groupBy(flags, sourceOf);
  const links = [...groups].flatMap(([path, same]) =>
    path === undefined ? [] : [`- ${same.map(({ spelling }) => spelling).join(", ")}: see ${shortLink(path)}`],
  );
  return [listOf(groups.get(undefined) ?? []), ...links].filter(Boolean).join("\n");
}

function shortLink(path: string): string {
  return link(path).replace("`quorate ", "`");
}
