/**
 * Parses the command lines of the member and of tools such as `export` and `gateway`, with the syntax and error
 * messages of the Go libraries that etcd uses. The client commands use commander instead (cli/src/ctl/node-parse.ts).
 */
import { meantName } from "@quorate/base";
import { type Flag, FlagValues } from "./flag.ts";
import { quote } from "./go-values.ts";

/**
 * The syntax of a command line:
 * - A member uses "go". `-name` and `--name` are the same. The flags end at the first argument that is not a flag.
 * - Subcommands use "pflag". A long flag is `--name`, and a short flag is `-n` or `-nVALUE`. Flags and other arguments
 *   can be mixed.
 *
 * In both styles, a flag's value either follows "=" or is the next argument. A boolean flag takes a value only after
 * "=". The argument `--` ends the flags.
 */
export type FlagStyle = "go" | "pflag";

export type ParsedFlags = {
  readonly kind: "flags";
  readonly values: FlagValues;
  /** The unparsed values of the flags that were given, by name. */
  readonly given: ReadonlyMap<string, string>;
  /** The arguments that are not flags. */
  readonly args: readonly string[];
};

/** `unknown` is the name of a flag that does not exist, without its dashes. */
type Problem = { readonly kind: "problem"; readonly problem: string; readonly unknown?: string };

export type CommandLine = ParsedFlags | { readonly kind: "help" } | Problem;

type Syntax = {
  readonly allowsArgsBetween: boolean;
  /** Captures a flag's name and its inline value, if any. An argument that does not match is malformed. */
  readonly pattern: RegExp;
  readonly helpNames: readonly string[];
  readonly matches: (flag: Flag, name: string) => boolean;
  /** The prefix that error messages put before the flag name that `pattern` has captured. */
  readonly dash: string;
  readonly unknown: string;
  readonly invalid: (flag: Flag, name: string, text: string) => string;
};

const SYNTAX: Readonly<Record<FlagStyle, Syntax>> = {
  go: {
    allowsArgsBetween: false,
    pattern: /^--?([^-=][^=]*)(?:=(.*))?$/s,
    helpNames: ["help", "h"],
    matches: (flag, name) => name === flag.name || name === flag.oldName,
    dash: "-",
    unknown: "flag provided but not defined",
    invalid: ({ form }, name, text) =>
      form === "switch"
        ? `invalid boolean value ${quote(text)} for -${name}`
        : `invalid value ${quote(text)} for flag -${name}`,
  },
  pflag: {
    allowsArgsBetween: true,
    pattern: /^(--[^=]*|-[^-])(?:$|=?(.*))/s,
    helpNames: ["--help", "-h"],
    matches: (flag, name) => name === `--${flag.name}` || name === `-${flag.short}`,
    dash: "",
    unknown: "unknown flag",
    invalid: (flag, _name, text) => `invalid argument ${quote(text)} for "--${flag.name}" flag`,
  },
};

/** Parses a command line. Parsing stops at the first error, or at --help. */
export function parseFlags(argv: readonly string[], flags: readonly Flag[], style: FlagStyle): CommandLine {
  const syntax = SYNTAX[style];
  const values = new FlagValues(flags);
  const given = new Map<string, string>();
  const args: string[] = [];
  const rest = [...argv];
  for (let arg = rest.shift(); arg !== undefined && arg !== "--"; arg = rest.shift()) {
    if (arg.length < 2 || !arg.startsWith("-")) {
      args.push(arg);
      if (syntax.allowsArgsBetween) continue;
      break;
    }
    const [, name, inline] = syntax.pattern.exec(arg) ?? [];
    if (name === undefined) return problem(`bad flag syntax: ${arg}`);
    if (syntax.helpNames.includes(name)) return { kind: "help" };
    const flag = flags.find((one) => syntax.matches(one, name));
    if (flag === undefined)
      return { ...problem(`${syntax.unknown}: ${syntax.dash}${name}`), unknown: name.replace(/^-+/, "") };
    const text = inline ?? (flag.form === "switch" ? "true" : rest.shift());
    if (text === undefined) return problem(`flag needs an argument: ${syntax.dash}${name}`);
    const whole = flag.form === "list" && given.has(flag.name) ? `${given.get(flag.name)},${text}` : text;
    const parsed = flag.parse(whole);
    if ("problem" in parsed) return problem(`${syntax.invalid(flag, name, text)}: ${parsed.problem}`);
    values.set(flag.name, parsed.value);
    given.set(flag.name, whole);
  }
  return { kind: "flags", values, given, args: [...args, ...rest] };
}

/** Returns the text of a problem. After a mistyped flag, a second line names the flag that was meant. */
export function explainProblem({ problem: text, unknown = "" }: Problem, names: readonly string[]): string {
  const meant = meantName(unknown, names);
  return meant === undefined ? text : `${text}\nDid you mean --${meant}?`;
}

function problem(text: string): Problem {
  return { kind: "problem", problem: text };
}
