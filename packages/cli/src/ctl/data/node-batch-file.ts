/**
 * Runs Windows batch files (.cmd and .bat), such as npm, through cmd.exe. Arguments must arrive literally: cmd.exe must
 * not execute any part of an argument or expand variables in it.
 */
import { existsSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";

/** The extensions of programs, in the order in which Windows tries them. */
const EXTENSIONS = [".com", ".exe", ".bat", ".cmd"];
/**
 * The command line is passed in this environment variable. cmd.exe does not expand the contents of a variable a second
 * time, so percent signs in the arguments stay literal.
 */
const VARIABLE = "QUORATE_COMMAND_LINE";
const PLAIN = /^[\w+./:@\\-]+$/;

/** The caller must pass `args` without further quoting, and add `env` to the environment. */
export type BatchCommand = { readonly file: string; readonly args: string[]; readonly env: Record<string, string> };

/**
 * Returns the command that runs `name`, or undefined if `name` is not a batch file.
 * @throws if an argument contains a line break.
 */
export function batchCommand(name: string, args: readonly string[], env: NodeJS.ProcessEnv): BatchCommand | undefined {
  const script = findProgram(name, env);
  if (script === undefined || !/\.(bat|cmd)$/i.test(script)) return undefined;
  if (args.some((arg) => /[\r\n]/.test(arg))) throw new Error("an argument of a batch file cannot have a line break");
  return {
    file: join(env["SystemRoot"] ?? "C:\\Windows", "System32", "cmd.exe"),
    // /d disables AutoRun commands, and /v:off disables the expansion of !NAME!.
    args: ["/d", "/v:off", "/s", "/c", `"%${VARIABLE}%"`],
    env: { [VARIABLE]: [`"${script}"`, ...args.map(quoted)].join(" ") },
  };
}

/**
 * Quotes an argument, so that cmd.exe treats any operators and parentheses in it as text. Each `"` becomes `""`, which
 * keeps cmd.exe in quoted mode. A program that the batch file calls reads the pair as one `"`. Such a program treats
 * backslashes before a quote as escapes, so those backslashes are doubled too.
 */
function quoted(arg: string): string {
  return PLAIN.test(arg) ? arg : `"${arg.replace(/(\\+)("|$)/g, "$1$1$2").replaceAll('"', '""')}"`;
}

function findProgram(name: string, env: NodeJS.ProcessEnv): string | undefined {
  const here = env["NoDefaultCurrentDirectoryInExePath"] === undefined ? ["."] : [];
  const onPath = (env["PATH"] ?? "").replaceAll('"', "").split(delimiter).filter(Boolean);
  const hasExtension = EXTENSIONS.some((extension) => name.toLowerCase().endsWith(extension));
  const names = hasExtension ? [name] : EXTENSIONS.map((extension) => name + extension);
  const dirs = /[\\/:]/.test(name) ? ["."] : [...here, ...onPath];
  return dirs.flatMap((dir) => names.map((one) => resolve(dir, one))).find(existsSync);
}
