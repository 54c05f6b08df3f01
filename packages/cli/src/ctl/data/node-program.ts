/** Runs the user's program for `lock` and `watch`, with literal arguments, and forwards this process's signals. */
import type { ChildProcess } from "node:child_process";
import { hasCode, messageOf, platformOf } from "@quorate/base";
import { quote } from "@quorate/flags";
import { binaryVariables } from "../../launch/node-exact-input.ts";
import { Failure } from "../failure.ts";
import { batchCommand } from "./node-batch-file.ts";
import { listProcesses, signalAll, TERMINATING_SIGNALS } from "./node-processes.ts";
import { type ProcessRow, ProcessTree } from "./process-tree.ts";

type Environment = Readonly<Record<string, string | undefined>>;

export type ProgramOptions = {
  readonly env: Environment;
  /** The program's standard input. By default it inherits the standard input of this process. */
  readonly input?: Uint8Array;
};

/** Shells use these exit codes when they cannot start a program. */
const EXIT_CANNOT_RUN = 126;
const EXIT_NOT_FOUND = 127;

/** Resolves to the exit code, as a shell would report it. Descendants may outlive the program. */
export function runProgram(words: readonly string[], options: ProgramOptions): Promise<number> {
  let program: Program | undefined;
  const forward = (signal: NodeJS.Signals): void => program?.forward(signal);
  return withSignals(forward, () => {
    program = new Program(words, options);
    return program.exited;
  });
}

/** While `work` runs, signals go to the listener instead of ending this process. */
export async function withSignals<T>(listener: (signal: NodeJS.Signals) => void, work: () => Promise<T>): Promise<T> {
  for (const signal of TERMINATING_SIGNALS) process.on(signal, listener);
  try {
    return await work();
  } finally {
    for (const signal of TERMINATING_SIGNALS) process.off(signal, listener);
  }
}

export class Program {
  /** The exit code, as a shell would report it. */
  readonly exited: Promise<number>;
  readonly #child: ChildProcess;
  readonly #tree: ProcessTree;

  constructor(words: readonly string[], options: ProgramOptions, isOrphan: (row: ProcessRow) => boolean = () => false) {
    const [name = "", ...args] = words;
    try {
      this.#child = start(name, args, options);
    } catch (error) {
      throw cannotRun(name, error);
    }
    this.#tree = new ProcessTree((row) => row.pid === this.pid || isOrphan(row));
    this.exited = new Promise((resolve, reject) => {
      this.#child.on("error", (error) => reject(cannotRun(name, error)));
      this.#child.on("exit", (code, signal) =>
        resolve(code ?? 128 + process.getBuiltinModule("node:os").constants.signals[signal!]),
      );
    });
  }

  /** The program's process ID, or undefined once the program has exited. */
  get pid(): number | undefined {
    const { pid, exitCode, signalCode } = this.#child;
    return exitCode === null && signalCode === null ? pid : undefined;
  }

  /** The running processes of the program and its descendants. */
  members(): ProcessRow[] {
    return this.#tree.update(listProcesses());
  }

  /** Returns the pids of the program and its descendants. The program is included even if `ps` or /proc is missing. */
  pids(): number[] {
    return [...new Set([this.pid ?? [], this.members().map(({ pid }) => pid)].flat())];
  }

  forward(signal: NodeJS.Signals): void {
    // On Windows the console has already notified every process, and sending any signal would kill the program.
    if (!platformOf(process.platform).hasSignals) return;
    const isKey = (signal === "SIGINT" || signal === "SIGQUIT") && process.getBuiltinModule("node:tty").isatty(0);
    if (!isKey || listProcesses(process.pid)[0]?.isForeground === false) return signalAll(this.pids(), signal);
    // The terminal has already sent the signal to its foreground process group.
    const others = this.members().flatMap(({ pid, isForeground }) => (isForeground ? [] : pid));
    signalAll(others, signal);
  }
}

function start(name: string, args: readonly string[], { env, input }: ProgramOptions): ChildProcess {
  const binary = binaryVariables().filter(([variable]) => !(variable in env));
  // Node can pass only UTF-8 environment variables. Other values are passed as octal escapes, which a shell decodes.
  // The script appends a dot and removes it again, because `$(...)` strips trailing newlines.
  const escaped = binary.map(([variable, bytes]) => [
    variable,
    Array.from(bytes, (b) => `\\${b.toString(8)}`).join(""),
  ]);
  const script = binary.map(([variable]) => `${variable}=$(printf "$${variable}."); ${variable}=\${${variable}%.}; `);
  const [file, ...words] =
    binary.length === 0 ? [name, ...args] : ["/bin/sh", "-c", `${script.join("")}exec "$@"`, "quorate", name, ...args];
  const batch = platformOf(process.platform).shell === "cmd" ? batchCommand(name, args, process.env) : undefined;
  // child_process is loaded only here, so that it does not slow down the start of other commands.
  const child = process.getBuiltinModule("node:child_process").spawn(batch?.file ?? file, batch?.args ?? words, {
    env: { ...process.env, ...Object.fromEntries(escaped), ...env, ...batch?.env },
    windowsVerbatimArguments: batch !== undefined,
    stdio: [input === undefined ? "inherit" : "pipe", "inherit", "inherit"],
  });
  // Ignore write errors, because the program may exit without reading its input.
  child.stdin?.on("error", () => {}).end(input);
  return child;
}

function cannotRun(name: string, error: unknown): Failure {
  if (!hasCode(error, "ENOENT")) return new Failure(`cannot run ${quote(name)}: ${messageOf(error)}`, EXIT_CANNOT_RUN);
  const hint = name.includes(" ") ? "\nFor a shell command, write: -- sh -c '...'" : "";
  return new Failure(`cannot run ${quote(name)}: there is no such program${hint}`, EXIT_NOT_FOUND);
}
