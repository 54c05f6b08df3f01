/** Reads a client command line with commander, which is set up from the command table. */
import * as commander from "commander";
import { skipClientFlags } from "../dispatch.ts";
import { type Command, findCommand, type Leaf } from "./command.ts";
import { ArgumentCountError, EXIT, usageError } from "./failure.ts";
import { GLOBAL_FLAGS, type Globals } from "./global-flags.ts";
import { type Flags, flagName, list } from "./values.ts";

export type Invocation = {
  readonly kind: "run";
  readonly leaf: Leaf;
  /** The full name of the command, such as `lease grant`. */
  readonly path: string;
  readonly args: readonly string[];
  readonly flags: Readonly<Record<string, unknown>>;
  /** The global flags that were given on the command line. */
  readonly globals: Partial<Globals>;
};
export type CommandLine = Invocation | { readonly kind: "help"; readonly text: string };

const HELP_COLUMNS = 80;
const SEE_GLOBALS = "Connection and output flags: quorate help flags";

export function parseCommandLine(commands: readonly Command[], given: readonly string[]): CommandLine {
  const words = withClusterLast(given);
  const path = pathOf(commands, words);
  const last = path.at(-1);
  let result: CommandLine | undefined;
  let help = "";
  const print = (text: string): void => {
    help += text;
  };
  const root = new commander.Command("quorate")
    .exitOverride()
    .helpCommand(false)
    .configureHelp({ helpWidth: HELP_COLUMNS })
    .configureOutput({ writeOut: print, writeErr: print, outputError: () => {} });
  root.addHelpOption(new commander.Option("-h, --help").hideHelp());
  const globals = addFlags(root, GLOBAL_FLAGS);
  addCommands(root, commands, path, (leaf, args, given) => {
    const initial = Object.entries(leaf.flags ?? {}).map(([key, flag]) => [key, flag.initial]);
    const flags = { ...Object.fromEntries(initial), ...given };
    result = { kind: "run", leaf, path: namesOf(path), args, flags, globals };
  });
  try {
    const flags = { ...GLOBAL_FLAGS, ...(last !== undefined && "run" in last ? last.flags : {}) };
    // If the command is unknown, drop --help, so that the user gets a spelling suggestion instead of the general help.
    const meant = last === undefined ? words.filter((word) => word !== "--help" && word !== "-h") : words;
    root.parse(withPlainSwitches(meant, flags), { from: "user" });
  } catch (error) {
    if (!(error instanceof commander.CommanderError)) throw error;
    if (/\.(missingArgument|excessArguments)$/.test(error.code))
      throw new ArgumentCountError(explain(error, namesOf(path)), EXIT.usage);
    if (!error.code.startsWith("commander.help")) throw usageError(explain(error, namesOf(path)));
    if (last === undefined) throw usageError("a command is missing\nRun 'quorate help' for the commands.");
    if (error.exitCode !== 0) throw usageError(`${namesOf(path)} needs a command\n\n${help.trimEnd()}`);
  }
  return result ?? { kind: "help", text: help.trimEnd() };
}

export function failureLineOf(commands: readonly Command[], words: readonly string[]): string | undefined {
  const last = pathOf(commands, words).at(-1);
  return last !== undefined && "run" in last ? last.failureLine : undefined;
}

/** Moves `--cluster` to the end. etcdctl accepts it anywhere, and runbooks put it before `endpoint` or `health`. */
function withClusterLast(words: readonly string[]): readonly string[] {
  const at = words.findIndex((word) => /^--cluster(=|$)/.test(word));
  if (at < 0 || words.includes("--")) return words;
  const others = words.toSpliced(at, 1);
  return /^(endpoint|defrag)$/.test(others[skipClientFlags(others, 0)] ?? "") ? [...others, words[at]!] : words;
}

/** Returns the command and subcommands that the words name, up to the first word that is not a command. */
function pathOf(commands: readonly Command[], words: readonly string[], start = 0): Command[] {
  const at = skipClientFlags(words, start);
  const found = findCommand(commands, words[at]);
  if (found === undefined) return [];
  return "commands" in found ? [found, ...pathOf(found.commands, words, at + 1)] : [found];
}

function namesOf(path: readonly Command[]): string {
  return path.map(({ name }) => name).join(" ");
}

/** Registers only the command that the user named. If there is none, all are registered for help and suggestions. */
function addCommands(
  parent: commander.Command,
  commands: readonly Command[],
  [chosen, ...below]: readonly Command[],
  onRun: (leaf: Leaf, args: string[], flags: Record<string, unknown>) => void,
): void {
  for (const row of chosen === undefined ? commands : [chosen]) {
    const { name, aliases = [], summary, about, examples = [] } = row;
    const child = parent.command(name).aliases(aliases).summary(summary);
    if ("run" in row && row.args !== undefined) child.arguments(row.args);
    if (row !== chosen) continue;
    child.description(about ?? `${summary[0]!.toUpperCase()}${summary.slice(1)}.`);
    const shown = examples.length === 0 ? "" : `\nExamples:\n${examples.map((line) => `  ${line}\n`).join("")}`;
    child.addHelpText("after", `${shown}\n${SEE_GLOBALS}`);
    if ("commands" in row) addCommands(child, row.commands, below, onRun);
    else {
      const flags = addFlags(child, row.flags ?? {});
      child.action(() => onRun(row, child.args, flags));
    }
  }
}

/** Registers flags with commander. Returns an object that is filled with their values during parsing. */
function addFlags(target: commander.Command, flags: Flags): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  for (const [key, { about, value, parse, short, isHidden }] of Object.entries(flags)) {
    const name = flagName(key);
    const spelling = `${short === undefined ? "" : `-${short}, `}--${name}${value === undefined ? "" : ` <${value}>`}`;
    target.addOption(new commander.Option(spelling, about).hideHelp(isHidden === true));
    const set = (text: string): void => {
      const parsed = parse(text, `--${name}`);
      values[key] = parse === list ? [values[key] ?? [], parsed].flat() : parsed;
    };
    target.on(`option:${name}`, (text?: string) => set(text ?? "true"));
    if (value !== undefined) continue;
    target.addOption(new commander.Option(`--${name}${WITH_VALUE} <bool>`).hideHelp());
    target.on(`option:${name}${WITH_VALUE}`, set);
  }
  return values;
}

/** commander's switches take no value, so `--prefix=false` goes to a hidden flag with this suffix. */
const WITH_VALUE = ":bool";

/** Rewrites the forms that etcdctl accepts but commander does not, such as `--prefix=false` and `-w=json`. */
function withPlainSwitches(words: readonly string[], flags: Flags): string[] {
  const rows = Object.entries(flags);
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  return words.map((word, i) => {
    const [, spelling, value] = /^(--?[\w-]+)=(.*)$/s.exec(i < end ? word : "") ?? [];
    const row = spelling && rows.find(([key, { short }]) => [`--${flagName(key)}`, `-${short}`].includes(spelling));
    return row ? `--${flagName(row[0])}${row[1].value === undefined ? WITH_VALUE : ""}=${value}` : word;
  });
}

function explain({ code, message }: commander.CommanderError, path: string): string {
  // Remove the value of an unknown flag from the message, because it may be a password.
  const problem = message.replace(/^error: /, "").replace(/^(unknown option '[^=]*)=.*'/s, "$1'");
  const isUnknown = code === "commander.unknownOption" && !problem.includes("Did you mean");
  const dashes = isUnknown ? "Put -- before arguments that start with a dash.\n" : "";
  return `${problem}\n${dashes}Run '${`quorate help ${path}`.trim()}' for usage.`;
}
