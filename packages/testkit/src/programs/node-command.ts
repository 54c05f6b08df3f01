/** Finds programs, and runs commands whose output a test needs. Servers are started by `spawnLogged`. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { endWithTest } from "./node-spawn.ts";

export type CommandOptions = {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly stdin?: string | undefined;
  /** The command is killed after this time; 0 for no limit. Default: 30 s. */
  readonly timeoutMs?: number;
};

export type CommandResult = {
  readonly stdout: string;
  readonly stdoutBytes: Uint8Array;
  readonly stderr: string;
  /** 137 if a signal terminated it. */
  readonly exitCode: number;
};

export type Command = {
  readonly child: ChildProcess;
  /** Rejects if the program cannot be started. */
  readonly result: Promise<CommandResult>;
  /** The output so far. */
  readonly stdout: () => string;
};

export function findOnPath(name: string): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
}

export function startCommand(program: string, args: readonly string[], options: CommandOptions = {}): Command {
  const { cwd, env, stdin = "", timeoutMs = 30_000 } = options;
  const child = spawn(program, args, { cwd, env });
  endWithTest(child);
  // It may exit without reading its input.
  child.stdin.on("error", () => {}).end(stdin);
  const [out, err]: [Uint8Array[], Uint8Array[]] = [[], []];
  child.stdout.on("data", (chunk: Uint8Array) => out.push(chunk));
  child.stderr.on("data", (chunk: Uint8Array) => err.push(chunk));
  const stdout = (): string => Buffer.concat(out).toString();
  const timer = timeoutMs > 0 ? setTimeout(() => child.kill("SIGKILL"), timeoutMs) : undefined;
  const result = new Promise<CommandResult>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code) => {
      clearTimeout(timer);
      const stderr = Buffer.concat(err).toString();
      resolve({ stdout: stdout(), stdoutBytes: Buffer.concat(out), stderr, exitCode: code ?? 137 });
    });
  });
  return { child, result, stdout };
}

/** Runs a command that may fail. */
export function runCommand(program: string, args: readonly string[], options?: CommandOptions): Promise<CommandResult> {
  return startCommand(program, args, options).result;
}

/**
 * Runs a command that must succeed, and returns its standard output.
 * @throws with all its output.
 */
export async function commandOutput(
  program: string,
  args: readonly string[],
  options?: CommandOptions,
): Promise<string> {
  const { stdout, stderr, exitCode } = await runCommand(program, args, options);
  if (exitCode !== 0)
    throw new Error(`${program} ${args.join(" ")} exited with ${exitCode}: ${stderr}${stdout}`.trim());
  return stdout;
}
