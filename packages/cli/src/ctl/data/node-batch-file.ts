/**
 * Runs .cmd and .bat files on Windows, such as npm, which only cmd.exe can do. Their arguments must stay text: cmd.exe
 * must neither run a part of one nor expand a variable in it.
 */
import { existsSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";

/** In the order of Windows' own search. */
const EXTENSIONS = [".com", ".exe", ".bat", ".cmd"];
/** Windows' cmd.exe expands variables in one pass, so percent signs in the value of this one are left alone. */
const VARIABLE = "QUORATE_COMMAND_LINE";
const PLAIN = /^[\w+./:@\\-]+$/;

/** `args` are to be passed verbatim, and `env` to be added. */
export type BatchCommand = { readonly file: string; readonly args: string[]; readonly env: Record<string, string> };

/** Undefined unless `name` means a batch file. @throws if an argument cannot be passed to one */
export function batchCommand(name: string, args: readonly string[], env: NodeJS.ProcessEnv): BatchCommand | undefined {
  const script = findProgram(name, env);
  if (script === undefined || !/\.(bat|cmd)$/i.test(script)) return undefined;
  if (args.some((arg) => /[\r\n]/.test(arg))) throw new Error("an argument of a batch file cannot have a line break");
  return {
    file: join(env["SystemRoot"] ?? "C:\\Windows", "System32", "cmd.exe"),
    // No AutoRun commands, and no expansion of !NAME!.
    args: ["/d", "/v:off", "/s", "/c", `"%${VARIABLE}%"`],
    env: { [VARIABLE]: [`"${script}"`, ...args.map(quoted)].join(" ") },
  };
}

/**
 * Within quotes, & | < > ^ and parentheses are text. A doubled quote keeps them open for cmd.exe, and is one quote for
 * a program that the file passes its arguments to. For that program, backslashes before a quote are doubled too.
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
