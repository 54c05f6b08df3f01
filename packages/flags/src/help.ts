/** Formats the --help output of all programs. */
import type { Flag } from "./flag.ts";
import type { FlagStyle } from "./parse.ts";

export type Help = {
  /** Paragraphs before the usage. */
  readonly about?: readonly string[];
  readonly usage: readonly (readonly [synopsis: string, description?: string])[];
  /** Paragraphs after the usage. */
  readonly notes?: readonly string[];
  readonly sections?: readonly (readonly [title: string, flags: readonly Flag[]])[];
};

const COLUMNS = 120;

export function formatHelp({ about = [], usage, notes = [], sections = [] }: Help, style: FlagStyle): string {
  const synopses = usage.map(([synopsis, description = ""]) => `  ${synopsis}\n${wrap(description, 4)}`);
  return [
    ...about.map((paragraph) => wrap(paragraph, 0)),
    `Usage:\n${synopses.join("")}`,
    ...notes.map((paragraph) => wrap(paragraph, 0)),
    ...sections.map(([title, flags]) => `${title}:\n${flags.map((flag) => formatFlag(flag, style)).join("")}`),
  ].join("\n");
}

/** Formats the help for one flag. The "go" style, which a member uses, puts the default after the name as etcd does. */
function formatFlag({ name, short, form, initial, help }: Flag, style: FlagStyle): string {
  if (style === "go") return `  --${name} '${initial}'\n${wrap(help, 4)}`;
  const names = short === undefined ? `--${name}` : `-${short}, --${name}`;
  if (form === "switch") return `  ${names}\n${wrap(help, 6)}`;
  const text = initial === "" || initial === "0" ? help : `${help} (${initial})`;
  return `  ${names} ${form === "number" ? "NUMBER" : "TEXT"}\n${wrap(text, 6)}`;
}

/** Indents a paragraph and breaks it at spaces. A word longer than a line is not broken. */
function wrap(text: string, indent: number): string {
  const lines = text.match(new RegExp(`\\S.{0,${COLUMNS - indent - 1}}(?= |$)|\\S+`, "g")) ?? [];
  return lines.map((line) => `${" ".repeat(indent)}${line}\n`).join("");
}
