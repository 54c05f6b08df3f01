/**
 * Stops the program of `quorate lock` if this process dies abruptly, for example by SIGKILL. The watchdog is a shell in
 * its own session that reads a pipe from this process. When the pipe closes, the shell runs `quorate lock
 * --stop-abandoned`.
 */
import { platformOf } from "@quorate/base";
import { usageError } from "../failure.ts";
import { confirmed, isMarked, listProcesses, stopAll, TERMINATING_SIGNALS } from "./node-processes.ts";
import { ProcessTree } from "./process-tree.ts";

export type Watchdog = {
  readonly pid: number | undefined;
  /**
   * Sends the program's pid to the watchdog. The watchdog otherwise finds processes by the lock ID in their
   * environment, and would miss a program that replaces its environment.
   */
  readonly watch: (pid: number) => void;
  readonly dismiss: () => Promise<void>;
};

/**
 * The watchdog's script. It takes its arguments from environment variables, which keeps the word "quorate" out of the
 * shell's command line. A user who kills quorate by name therefore does not kill the watchdog too.
 */
const SCRIPT = 'read -r root; read -r end; exec "$NODE" "$MAIN" lock --stop-abandoned "$ORDER $root"';

/**
 * Starts the watchdog, if there is a /bin/sh. Windows needs none, since it kills the program when this process dies.
 */
export function startWatchdog(mark: string, graceMs: number): Watchdog {
  if (platformOf(process.platform).shell !== "sh") return { pid: undefined, watch: () => {}, dismiss: async () => {} };
  const { signals } = process.getBuiltinModule("node:os").constants;
  // The watchdog ignores signals, because an enclosing `quorate lock` forwards them to all its descendants.
  const script = `trap '' ${TERMINATING_SIGNALS.map((name) => signals[name]).join(" ")}; ${SCRIPT}`;
  const shell = process.getBuiltinModule("node:child_process").spawn("/bin/sh", ["-c", script], {
    env: { ...process.env, NODE: process.execPath, MAIN: process.argv[1], ORDER: `${mark} ${graceMs}` },
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  const ended = new Promise((resolve) => shell.on("error", resolve).on("exit", resolve));
  shell.stdin?.on("error", () => {});
  return {
    pid: shell.pid,
    watch: (pid) => void shell.stdin?.write(`${pid} ${listProcesses(pid)[0]?.startedAt ?? 0}\n`),
    async dismiss() {
      if (shell.pid !== undefined) shell.kill("SIGKILL");
      await ended;
    },
  };
}

/**
 * Stops the processes of a `quorate lock` that has died.
 * @param order these values, separated by spaces: the lock ID in the processes' environment, the grace period in
 * milliseconds, and the program's pid and start time.
 */
export function stopAbandoned(order: string): Promise<void> {
  const [, mark, graceMs, pid, startedAt] = /^(\w{16,}) (\d+) (?:(\d+) (\d+))?$/.exec(order) ?? [];
  if (mark === undefined) throw usageError("--stop-abandoned is for internal use");
  // Find the processes that have the lock's ID in their environment. Skip this process, which has the ID in ORDER.
  const tree = new ProcessTree((row) => row.pid !== process.pid && isMarked(row.pid, mark));
  tree.add({ pid: Number(pid), startedAt: Number(startedAt) });
  return stopAll(() => confirmed(() => tree.update(listProcesses()).map((row) => row.pid)), Number(graceMs));
}
