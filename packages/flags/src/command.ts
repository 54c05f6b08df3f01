/** Handles --help and usage errors for subcommands such as `quorate export`, with the wording of etcd's tools. */
import type { Flag } from "./flag.ts";
import { quote } from "./go-values.ts";
import { formatHelp, type Help } from "./help.ts";
import { explainProblem, type ParsedFlags, parseFlags } from "./parse.ts";

export type Command = Help & {
  /** The full name of the command, such as "quorate migrate check". */
  readonly name: string;
  /** Flags that are accepted, but not listed by --help. */
  readonly hidden?: readonly Flag[];
};

/** The result of parsing a command line when there is nothing to run. The program prints the text and exits. */
export type EarlyExit =
  | { readonly kind: "print"; readonly text: string }
  /** Without `exitCode`, the program exits with its usual code for a failure. */
  | { readonly kind: "refuse"; readonly problem: string; readonly exitCode?: number | undefined };

export function readCommand(command: Command, argv: readonly string[]): ParsedFlags | EarlyExit {
  const { sections = [], hidden = [] } = command;
  const shown = sections.flatMap(([, flags]) => flags);
  const line = parseFlags(argv, [...shown, ...hidden], "pflag");
  if (line.kind === "help") return printHelp(command);
  const names = shown.map(({ name }) => name);
  return line.kind === "problem" ? usageError(command, explainProblem(line, names)) : line;
}

/** Handles a command group, such as `quorate migrate`, that was run without a valid subcommand. */
export function readGroup(group: Command, [first = "help"]: readonly string[]): EarlyExit {
  if (["--help", "-h", "help"].includes(first)) return printHelp(group);
  return usageError(group, first.startsWith("-") ? `unknown flag: ${first}` : unknownCommand(group, first));
}

export function printHelp(command: Command): EarlyExit {
  return { kind: "print", text: formatHelp(command, "pflag") };
}

export function refuse(problem: string, exitCode?: number): EarlyExit {
  return { kind: "refuse", problem, exitCode };
}

/** An error followed by a pointer to --help. */
export function usageError({ name }: Command, problem: string, exitCode?: number): EarlyExit {
  return refuse(`${problem}\nRun '${name} --help' for usage.`, exitCode);
}

export function unknownCommand({ name }: Command, arg: string): string {
  return `unknown command ${quote(arg)} for "${name}"`;
}
