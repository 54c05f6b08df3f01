/** flags.md: the flags of a member. */
import { environmentName } from "@quorate/flags";
import { FLAGS } from "@quorate/server";
import { code, page, prose, table } from "./markdown.ts";

export function flagsPage(): string {
  const groups = [...new Set(FLAGS.map(({ group }) => group))];
  return page("Flags of a member", [
    "`quorate [flags]` starts a member. `--help` lists the flags, and `--version` prints the versions. " +
      "Durations are written like `1m30s`, and lists have commas. [commands.md](commands.md) has the other commands.",
    `Each flag has a variable in capitals, such as ${code(environmentName("ETCD", "data-dir"))} for \`--data-dir\`.`,
    "`--config-file PATH` (`ETCD_CONFIG_FILE`) reads all settings from a YAML or JSON file, and ignores flags and " +
      "variables. A flag's key there is its name, unless the description gives another; a dot marks a section. " +
      "A [restriction of certificates](../guides/security.md#restrictions-that-would-have-no-effect) must be in the file, " +
      "or the member does not start.",
    ...groups.flatMap((name) => [
      `## ${name}`,
      table(["flag and type", "default", "description"], FLAGS.filter(({ group }) => group === name).map(rowOf)),
    ]),
  ]);
}

function rowOf(flag: (typeof FLAGS)[number]): string[] {
  const { name, kind, choices, initial, help, unsupported, noEffect, oldName, fileKey } = flag;
  const notes = [
    unsupported && prose(`Only the default: ${unsupported}.`),
    noEffect && prose(`No effect: ${noEffect}.`),
    oldName && `Also ${code(`--${oldName}`)}.`,
    fileKey === undefined
      ? "Not in the file."
      : fileKey !== name && `In the file: ${code(fileKey.replaceAll("/", "."))}.`,
  ];
  const type = choices.length > 0 ? choices.map(code).join(", ") : kind === "word" ? "string" : kind;
  const description = [prose(help), ...notes.filter(Boolean)].join(" ");
  return [`${code(`--${name}`)} (${type})`, code(initial), description];
}
