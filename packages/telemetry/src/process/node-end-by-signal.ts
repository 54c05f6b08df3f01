/** Terminates the process with the signal that stopped it, so that a supervisor sees the cause. */
import { platformOf } from "@quorate/base";

/**
 * Kills this process with `signal`. In two cases it exits with 0 instead, as etcd does: as PID 1 of a container, where
 * the kernel would drop the signal, and on Windows, where the signal would look like a failure.
 */
export function endBySignal(
  signal: NodeJS.Signals,
  exit: (code: number) => never,
  self: Pick<NodeJS.Process, "pid" | "platform"> = process,
): void {
  if (self.pid === 1 || !platformOf(self.platform).hasSignals) exit(0);
  process.removeAllListeners(signal);
  process.kill(self.pid, signal);
}
