/** The end of a process that a signal asked for: by that signal, so that a supervisor sees it. */

/**
 * Who cannot end by a signal exits with 0, as etcd does: the first process of a container, whose own signals the kernel drops, and every process
 * on Windows, where a signal to oneself reads as a failure. @param self the process.
 */
export function endBySignal(
  signal: NodeJS.Signals,
  exit: (code: number) => never,
  self: Pick<NodeJS.Process, "pid" | "platform"> = process,
): void {
  if (self.pid === 1 || self.platform === "win32") exit(0);
  process.removeAllListeners(signal);
  process.kill(self.pid, signal);
}
