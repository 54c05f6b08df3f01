/**
 * Stops a lock's program if this process dies without a chance to do so, as by SIGKILL. The watchdog is a shell in a
 * session of its own that waits for the end of a pipe, and only then starts Node: `quorate lock --stop-abandoned`.
 */
import { platformOf } from "@quorate/base";
import { usageError } from "../failure.ts";
import { confirmed, isMarked, listProcesses, stopAll, TERMINATING_SIGNALS } from "./node-processes.ts";
import { ProcessTree } from "./process-tree.ts";

export type Watchdog = {
  readonly pid: number | undefined;
  /** Names the program, for the case that it replaces its environment. */
  readonly watch: (pid: number) => void;
  readonly dismiss: () => Promise<void>;
};

/** Its arguments are in variables, so that killing by name or command line does not hit it too. */
const SCRIPT = 'read -r root; read -r end; exec "$NODE" "$MAIN" lock --stop-abandoned "$ORDER $root"';

/** Without /bin/sh it does nothing. On Windows the system ends the program together with this process. */
export function startWatchdog(mark: string, graceMs: number): Watchdog {
  if (platformOf(process.platform).shell !== "sh") return { pid: undefined, watch: () => {}, dismiss: async () => {} };
  const { signals } = process.getBuiltinModule("node:os").constants;
  // An enclosing lock forwards signals to it.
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

/** What the watchdog does. `order` is the mark, the grace period, and the program's pid and start. */
export function stopAbandoned(order: string): Promise<void> {
  const [, mark, graceMs, pid, startedAt] = /^(\w{16,}) (\d+) (?:(\d+) (\d+))?$/.exec(order) ?? [];
  if (mark === undefined) throw usageError("--stop-abandoned is for internal use");
  // It has the mark itself, in ORDER.
  const tree = new ProcessTree((row) => row.pid !== process.pid && isMarked(row.pid, mark));
  tree.add({ pid: Number(pid), startedAt: Number(startedAt) });
  return stopAll(() => confirmed(() => tree.update(listProcesses()).map((row) => row.pid)), Number(graceMs));
}
