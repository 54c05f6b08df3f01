/** The system's processes: listing, adopting, signalling and stopping them. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { platformOf } from "@quorate/base";
import { type ProcessRow, PS_COLUMNS, parseProcStat, parsePs } from "./process-tree.ts";

const { hasSignals, isLinux } = platformOf(process.platform);

/**
 * This environment variable marks the processes that run under a lock, with one ID for each enclosing lock. The
 * program's descendants inherit the variable, unless they are started with a fresh environment.
 */
export const MARK_VARIABLE = "QUORATE_LOCK_IDS";
/** These signals end a process by default, can be caught, and do not report a fault of this process. */
export const TERMINATING_SIGNALS: readonly NodeJS.Signals[] = !hasSignals
  ? ["SIGINT", "SIGBREAK", "SIGHUP"]
  : [
      ...(["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM"] as const),
      ...(["SIGABRT", "SIGXCPU"] as const),
      ...(isLinux ? (["SIGIO", "SIGPWR", "SIGSTKFLT"] as const) : []),
    ];

const POLL_MS = 20;
/**
 * The maximum number of times that SIGKILL is sent. A limit is needed because a process can survive: it may belong to
 * another user, or be blocked on a device.
 */
const KILL_ROUNDS = 50;
const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;

type NativeFunction = (...args: (number | null)[]) => number;
type Koffi = { readonly load: (name: string) => { readonly func: (prototype: string) => NativeFunction } };

/** Lists all processes, or just the process whose pid is given. The list is empty on Windows. */
export function listProcesses(only?: number): ProcessRow[] {
  if (!hasSignals) return [];
  if (!isLinux) {
    const columns = PS_COLUMNS.flatMap((column) => ["-o", `${column}=`]);
    return parsePs(outputOf("ps", [only === undefined ? "-A" : `-p${only}`, ...columns]));
  }
  const names = only === undefined ? orElse(() => readdirSync("/proc"), []) : [String(only)];
  return names
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => orElse(() => [parseProcStat(readFileSync(`/proc/${pid}/stat`, "latin1"))], []));
}

/** Returns true if the process's environment contains the lock ID `mark`. Always false outside Linux. */
export function isMarked(pid: number, mark: string): boolean {
  return isLinux && orElse(() => readFileSync(`/proc/${pid}/environ`).includes(mark), false);
}

/**
 * Makes this process the parent of its orphaned descendants, and returns a function that reaps such an orphan. Returns
 * undefined unless Linux, glibc and the optional package `koffi` are available.
 */
export function adoptOrphans(): ((pid: number) => void) | undefined {
  if (!isLinux) return undefined;
  return orElse(() => {
    const require = process.getBuiltinModule("node:module").createRequire(join(import.meta.dirname, "/"));
    const libc = (require("koffi") as Koffi).load("libc.so.6");
    const [prctl, waitpid] = [
      libc.func("int prctl(int, long, long, long, long)"),
      libc.func("int waitpid(int, void *, int)"),
    ];
    return prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) === 0
      ? (pid: number) => void waitpid(pid, null, WNOHANG)
      : undefined;
  }, undefined);
}

export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  // Errors are ignored, because the process may have exited or may belong to another user.
  for (const pid of pids) orElse(() => process.kill(pid, signal), false);
}

/**
 * Stops processes. Sends SIGTERM, waits up to `graceMs`, and then sends SIGKILL to the survivors. On Windows the
 * processes are killed at once.
 */
export async function stopAll(running: () => readonly number[], graceMs: number): Promise<void> {
  if (!hasSignals) for (const pid of running()) outputOf("taskkill", ["/pid", `${pid}`, "/t", "/f"]);
  const killAtMs = performance.now() + graceMs;
  signalAll(running(), "SIGTERM");
  while (performance.now() < killAtMs && running().length > 0)
    await pause(Math.min(POLL_MS, killAtMs - performance.now()));
  // Repeat until no process is left, because a process may fork between being listed and being killed.
  for (let round = 0, left = running(); round < KILL_ROUNDS && left.length > 0; round++, left = running()) {
    signalAll(left, "SIGKILL");
    await pause(POLL_MS);
  }
}

/** Lists processes, and tries again if none is found. A listing can miss a child whose parent forks and then exits. */
export function confirmed<T>(list: () => T[]): T[] {
  const first = list();
  return first.length > 0 ? first : list();
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}

function outputOf(program: string, args: readonly string[]): string {
  const { spawnSync } = process.getBuiltinModule("node:child_process");
  return spawnSync(program, args, { encoding: "utf8", env: { ...process.env, LC_ALL: "C" } }).stdout ?? "";
}

function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}
