/** Starts the servers of tests. None outlives its test, even if the test hangs and is terminated from outside. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { appendFileSync, closeSync, fstatSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { dirname } from "node:path";

export type Exit = { readonly code: number | null; readonly signal: NodeJS.Signals | null };

export type Spawned = {
  readonly child: ChildProcess;
  readonly exited: Promise<Exit>;
  /** What this process has written to its log file. */
  readonly output: () => string;
  /** Sends a signal and waits until the process exits. */
  readonly stop: (signal: NodeJS.Signals) => Promise<Exit>;
};

/** Runs a command and appends its output to `logFile`. */
export function spawnLogged(argv: readonly string[], logFile: string, options: SpawnOptions = {}): Spawned {
  mkdirSync(dirname(logFile), { recursive: true });
  const log = openSync(logFile, "a");
  const { size } = fstatSync(log);
  const [command = "", ...args] = argv;
  const child = spawn(command, args, { ...options, stdio: ["ignore", log, log] });
  closeSync(log);
  endWithTest(child);
  child.once("error", (error) => appendFileSync(logFile, `${error.message}\n`));
  // Unlike "exit", "close" is also emitted for a command that does not exist.
  const exited = new Promise<Exit>((done) => child.once("close", (code, signal) => done({ code, signal })));
  const stop = (signal: NodeJS.Signals): Promise<Exit> => {
    child.kill(signal);
    return exited;
  };
  return { child, exited, stop, output: () => readFileSync(logFile).toString("utf8", size) };
}

/** Runs a Node program. */
export function spawnNode(args: readonly string[], logFile: string, cwd?: string): Spawned {
  return spawnLogged([process.execPath, ...args], logFile, { cwd });
}

const running = new Set<ChildProcess>();

/** Kills `child` when this process exits. */
export function endWithTest(child: ChildProcess): void {
  if (running.size === 0) {
    // Runs before the listeners that remove the directories which the children write to.
    process.prependListener("exit", killAll);
    process.on("SIGTERM", killAllAndTerminate);
  }
  running.add(child);
  const forget = (): void => {
    if (!running.delete(child) || running.size > 0) return;
    process.off("exit", killAll);
    process.off("SIGTERM", killAllAndTerminate);
  };
  child.once("exit", forget);
  // It did not start.
  child.once("error", forget);
}

function killAll(): void {
  for (const child of running) child.kill("SIGKILL");
}

/** An unhandled signal terminates the process without an "exit" event. */
function killAllAndTerminate(): void {
  killAll();
  process.off("SIGTERM", killAllAndTerminate);
  process.kill(process.pid, "SIGTERM");
}
