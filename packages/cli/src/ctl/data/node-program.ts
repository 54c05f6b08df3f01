/** Runs the user's program for `lock` and `watch`. It is started without a shell, and gets this process's signals. */
import { readdirSync, readFileSync } from "node:fs";
import { hasCode, messageOf } from "@quorate/base";
import { quote } from "@quorate/flags";
import { Failure } from "../failure.ts";

export type ProgramOptions = {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Its standard input. Default: that of this process. */
  readonly input?: Uint8Array;
  /** When the signal fires, the program and its descendants get SIGTERM, and SIGKILL after `graceMs`. */
  readonly stop?: { readonly signal: AbortSignal; readonly graceMs: number };
};

const FORWARDED = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** As in a shell. */
const EXIT_CANNOT_RUN = 126;
const EXIT_NOT_FOUND = 127;

/** Resolves to the exit code, as a shell would report it. */
export async function runProgram([name = "", ...args]: readonly string[], options: ProgramOptions): Promise<number> {
  const { env, input, stop } = options;
  // Loaded here, because other commands must start quickly.
  const child = process.getBuiltinModule("node:child_process").spawn(name, args, {
    env: { ...process.env, ...env },
    stdio: [input === undefined ? "inherit" : "pipe", "inherit", "inherit"],
  });
  // The program need not read its input.
  child.stdin?.on("error", () => {}).end(input);
  const running = (): number[] =>
    child.pid === undefined || child.exitCode !== null || child.signalCode !== null ? [] : treeOf(child.pid);
  const forward = (signal: NodeJS.Signals): void => {
    // A terminal has sent Ctrl-C to the program already.
    if (signal !== "SIGINT" || !process.stdin.isTTY) signalAll(running(), signal);
  };
  let stopped: Promise<void> | undefined;
  const onStop = (): void => {
    stopped = terminate(running, stop?.graceMs ?? 0);
  };
  for (const signal of FORWARDED) process.on(signal, forward);
  stop?.signal.addEventListener("abort", onStop);
  try {
    return await new Promise<number>((resolve, reject) => {
      child.on("error", (error) => reject(cannotRun(name, error)));
      child.on("exit", (code, signal) =>
        resolve(code ?? 128 + process.getBuiltinModule("node:os").constants.signals[signal!]),
      );
    });
  } finally {
    stop?.signal.removeEventListener("abort", onStop);
    await stopped;
    for (const signal of FORWARDED) process.off(signal, forward);
  }
}

function cannotRun(name: string, error: Error): Failure {
  if (!hasCode(error, "ENOENT")) return new Failure(`cannot run ${quote(name)}: ${messageOf(error)}`, EXIT_CANNOT_RUN);
  const hint = name.includes(" ") ? "\nFor a shell command, write: -- sh -c '...'" : "";
  return new Failure(`cannot run ${quote(name)}: there is no such program${hint}`, EXIT_NOT_FOUND);
}

async function terminate(running: () => number[], graceMs: number): Promise<void> {
  // Remembered, because a process whose parent has exited is no longer found.
  const first = running();
  signalAll(first, "SIGTERM");
  await new Promise((resolve) => setTimeout(resolve, graceMs));
  signalAll([...running(), ...first], "SIGKILL");
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // It has exited, or belongs to another user.
    }
  }
}

/** A process and its descendants. A process group of its own would take the terminal away from the program. */
function treeOf(root: number): number[] {
  const parents = process.platform === "linux" ? parentsInProc() : parentsFromPs();
  const tree = new Set([root]);
  for (const member of tree) for (const [pid, parent] of parents) if (parent === member) tree.add(pid);
  return [...tree];
}

type Parents = (readonly [pid: number, parent: number])[];

function parentsInProc(): Parents {
  const pids = orElse(() => readdirSync("/proc"), []).filter((name) => /^\d+$/.test(name));
  return pids.map((pid) => {
    const stat = orElse(() => readFileSync(`/proc/${pid}/stat`, "latin1"), "");
    // The name, in parentheses, is followed by the state and the parent.
    return [Number(pid), Number(stat.slice(stat.lastIndexOf(")")).split(" ")[2])];
  });
}

function parentsFromPs(): Parents {
  const { execFileSync } = process.getBuiltinModule("node:child_process");
  const table = orElse(() => execFileSync("ps", ["-A", "-o", "pid=", "-o", "ppid="], { encoding: "utf8" }), "");
  return Array.from(table.matchAll(/(\d+) +(\d+)/g), ([, pid, parent]) => [Number(pid), Number(parent)]);
}

function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}
